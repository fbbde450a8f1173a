// The shell scripts that copy the volume at /old into the one at /new, within one helper pod. They
// also work with BusyBox. What they report becomes the termination message of the container.
import type { WritablePath } from '../volume-guard/plan/reason.ts';
import { emptyVolumeScript } from './archive-scripts.ts';

/**
 * A `find` command that skips `lost+found`, which belongs to the file system and which only root
 * can read.
 */
const find = (path: string) => `find ${path} -mindepth 1 -path ${path}/lost+found -prune -o`;
const topLevel = (path: string) => `find ${path} -mindepth 1 -maxdepth 1 ! -name lost+found`;

/** Fails if a program is missing, or if /old has a file that this user cannot read. */
export const COPY_PREFLIGHT_SCRIPT = `for tool in find cp rm sync id ls chown head; do
  command -v $tool >/dev/null || { echo "the image has no $tool"; exit 1; }
done
[ -d /old ] && [ "$(id -u)" != 0 ] || exit 0
closed=$(${find('/old')} ! -type l -exec sh -c \\
  'for file; do [ -r "$file" ] || echo "\${file#/old/}"; done' sh {} + 2>/dev/null | head -n 10)
[ -z "$closed" ] || { echo "user $(id -u) cannot read" $closed; exit 1; }`;

/**
 * Removes what an earlier attempt has left, and copies the files with their owners, modes, times
 * and links. If the storage does not allow changing owners, the script leaves the root directory
 * unchanged and reports the files whose owner was not preserved.
 */
export const copyScript = (to: WritablePath) => `{ ${emptyVolumeScript(to, 'tar')}; } || exit
set -e
probe=${to}/.ordinal-probe
: >$probe
set -- $(ls -ln $probe)
if [ $3 = 0 ] && chown 1:1 $probe 2>/dev/null; then
  rm $probe
  cp -a /old/. ${to}/
else
  rm $probe
  [ "$(id -u)" = 0 ] && cp --version >/dev/null 2>&1 && export plain=--no-preserve=ownership
  ${topLevel('/old')} -exec sh -c 'cp -a $plain "$@" ${to}/' sh {} +
  ${find('/old')} ! -user $3 -print | head -n 10 | cut -c 6- >/dev/termination-log
fi
sync`;
