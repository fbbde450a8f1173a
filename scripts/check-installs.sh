#!/usr/bin/env bash
# Installs the last commit in the three ways that the README names, each outside the checkout, and uses the result.
# It needs git, the npm registry and `npm ci` in this checkout. Arguments choose among: folder git pack.
set -euo pipefail
project=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
prefix=
export XDG_DATA_HOME=$work/data XDG_CACHE_HOME=$work/cache KUBECONFIG=$work/kubeconfig
ordinal() { "$prefix/bin/ordinal" "$@"; }
trap 'ordinal down --now --wipe >/dev/null 2>&1 || true; rm -rf "$work"' EXIT

clone() { # FOLDER
  git init --quiet "$1"
  git -C "$project" archive HEAD | tar -x -C "$1"
  git -C "$1" add --all
  git -C "$1" -c user.name=test -c user.email=test@example.com commit --quiet --message=snapshot
}

install() { npm install --global --prefix "$prefix" --no-audit --no-fund --loglevel=error "$1"; }

install_folder() {
  clone "$work/folder"
  (cd "$work/folder" && install .)
}

install_git() {
  clone "$work/git"
  install "git+file://$work/git"
  rm -rf "$work/git"
}

install_pack() {
  clone "$work/pack"
  (cd "$work/pack" && npm pack --silent --pack-destination "$work" >/dev/null)
  rm -rf "$work/pack"
  install "$work"/ordinalset-*.tgz
}

# `ordinal --version` works without the dependencies, so this runs what loads them.
use() {
  ordinal up --detach --nodes 0 --port 0
  ordinal why
  ordinal down --wipe
  ordinal install --image example --with mongodb >"$work/manifests.yaml"
  ordinal image controller --output "$work/image.tar"
  (cd "$prefix/lib" && node --input-type=module --eval "await import('ordinalset'); await import('ordinalset/testing')")
}

# The project gets its own copy of the package, which must work without this one.
use_new_operator() {
  ordinal operator new cache --dir "$prefix-operator"
  (cd "$prefix-operator" && npm install --no-audit --no-fund --loglevel=error && npm test && node dist/main.js image)
}

use_libraries() {
  (cd "$project" && INSTALLED_PACKAGE=$prefix/lib/node_modules/ordinalset \
    node node_modules/vitest/vitest.mjs run --config test/installs/vitest.config.ts)
}

[ $# -gt 0 ] || set -- folder git pack
cd "$work"
for way in "$@"; do
  echo "installing from: $way"
  prefix=$work/prefix-$way
  "install_$way"
  use
  # An install from a folder is a link to a checkout, with all the tools of its build.
  [ "$way" != folder ] || continue
  du -sk "$prefix"
  use_libraries
  use_new_operator
done
echo "these installs work: $*"
