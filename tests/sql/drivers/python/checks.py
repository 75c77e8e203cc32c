def check(name, actual, expected):
    print(f"ok {name}" if actual == expected else f"FAIL {name}: {actual!r} instead of {expected!r}")
