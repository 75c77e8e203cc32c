#!/bin/sh
# npm runs this when it packs the checkout or installs it from git, with whichever Node the user has.
set -eu
root=$PWD
# shellcheck source=bin/node.sh
. bin/node.sh
# shellcheck source=packages/cli/setup/install.sh
. packages/cli/setup/install.sh

# In the user's cache, the installed commands will find it too.
find_node || install_node "${user_cache:-$cache}"
find_node
PATH=${node%/*}:$PATH
# Under an old Node, npm silently skips the native parts of tools that ask for a newer one.
if ! has_libraries || ! "$node" -e 'require("rolldown")' >/dev/null 2>&1; then install_libraries; fi
exec "$node" --disable-warning=ExperimentalWarning packages/cli/src/package/npm/main.ts
