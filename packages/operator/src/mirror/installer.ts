import { join } from "node:path";
import type { Disk } from "@skein/base";
import { writeText } from "../home/files.ts";

const script = `#!/bin/sh
# Installs tiup from the mirror in this folder, and makes it use that mirror.
set -eu
mirror=$(cd "$(dirname -- "$0")" && pwd)
platform=$(uname -sm | tr 'A-Z ' 'a-z-' | sed 's/x86_64/amd64/; s/aarch64/arm64/')
package=$(printf '%s\\n' "$mirror"/tiup-v*-"$platform".tar.gz | sort -V | tail -n 1)
[ -f "$package" ] || { echo "this mirror has no tiup for $platform" >&2; exit 1; }
export TIUP_HOME="\${TIUP_HOME:-$HOME/.tiup}"
unset TIUP_MIRRORS
mkdir -p "$TIUP_HOME"
scratch=$(mktemp -d "$TIUP_HOME/install.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
tar --no-same-owner -xzf "$package" -C "$scratch"
"$scratch/tiup" mirror set "$mirror"
"$scratch/tiup" update --self
`;

/** Sets up a control machine that has nothing but a copy of the mirror. */
export const writeInstaller = (disk: Disk, folder: string): Promise<void> =>
  writeText(disk, join(folder, "local_install.sh"), script, 0o755);
