// An overlay layer that hides root-only host files, for containers whose root can have only one
// overlay. A root with two overlays does not need this layer, because its lower overlay reads the
// host's files as a non-root user.
import { runOrThrow, type CommandRunner } from '../command-runner.ts';

/** The directory of this layer, inside the cluster namespace. */
export const HIDDEN_FILES = '/run/ordinal/hidden';

/**
 * Creates a whiteout for each root-only file and directory, except executables and paths that each
 * container mounts separately. Parent directories get the owner and mode of the originals, because
 * an overlay shows the owner and mode of its top layer.
 */
const HIDE = `set -e
like() {
  [ ! -d "$top$1" ] || return 0
  above=\${1%/*}
  [ -z "$above" ] || like "$above"
  mkdir "$top$1"
  chown "$(stat -c %u:%g "$1")" "$top$1"
  chmod "$(stat -c %a "$1")" "$top$1"
}
hidden=$1
# The nodes of a cluster take turns. The kernel releases the lock of one that is killed.
mkdir -p "\${hidden%/*}"
exec 9<"\${hidden%/*}"
flock 9
trap 'rm -rf "$hidden.new"' EXIT
top=$hidden.new
rm -rf "$top"
mkdir -p "$top"
for directory in /*; do
  case $directory in /proc|/sys|/dev|/run|/tmp|/home|/root|/usr|/nix|/gnu) continue; esac
  [ -d "$directory" ] && [ ! -L "$directory" ] || continue
  find "$directory" -xdev '(' -type d ! -perm -5 -o ! -type d ! -type l ! -perm -4 ')' -print -prune
done | while IFS= read -r path; do
  above=\${path%/*}
  [ -z "$above" ] || like "$above"
  mknod "$top$path" c 0 0
done
names() { (cd "$1" && find . | sort); }
if [ -d "$hidden" ]; then
  [ "$(names "$hidden")" != "$(names "$top")" ] || exit 0
  # Containers that run go on with it.
  mv "$hidden" "$hidden.$$"
fi
mv "$top" "$hidden"`;

export async function hideFiles(runner: CommandRunner): Promise<void> {
  await runOrThrow(runner, ['sh', '-c', HIDE, 'ordinal', HIDDEN_FILES], {
    code: 'ORD_CONTAINER_ROOT',
    what: 'cannot hide root-only files from pods',
  });
}
