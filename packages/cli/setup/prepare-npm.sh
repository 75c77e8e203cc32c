#!/bin/sh
# npm runs this when it packs the checkout or installs it from git.
set -eu
root=$PWD
# shellcheck source=bin/node.sh
. bin/node.sh
# shellcheck source=packages/cli/setup/install.sh
. packages/cli/setup/install.sh

find_node || die "Node 26 or newer is required"
PATH=${node%/*}:$PATH
has_libraries || install_libraries
exec "$node" --disable-warning=ExperimentalWarning packages/cli/src/package/npm/main.ts
