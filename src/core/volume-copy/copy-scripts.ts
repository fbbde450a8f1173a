// The shell scripts that copy the volume at /old into the one at /new, within one helper pod. They
// also work with BusyBox. What they report becomes the termination message of the container.

/** That directory belongs to the file system, and only root can use it. */
const find = (path: string) => `find ${path} -mindepth 1 -path ${path}/lost+found -prune -o`;
const topLevel = (path: string) => `find ${path} -mindepth 1 -maxdepth 1 ! -name lost+found`;

/** Fails if a program is missing, or if /old has a file that this user cannot read. */
export const CHECK_COPY = `for tool in find cp rm sync id; do
  command -v $tool >/dev/null || { echo "the image has no $tool"; exit 1; }
done
[ -d /old ] && [ "$(id -u)" != 0 ] || exit 0
closed=$(${find('/old')} ! -type l -exec sh -c \\
  'for file; do [ -r "$file" ] || echo "\${file#/old/}"; done' sh {} + 2>/dev/null | head -n 10)
[ -z "$closed" ] || { echo "user $(id -u) cannot read" $closed; exit 1; }`;

/**
 * Removes what an earlier attempt has left, and copies with owners, modes, times and links. Other
 * users than root cannot change the root directory or give files away, and report such files.
 */
export const COPY_VOLUME = `set -e
[ "$(id -u)" = 0 ] || ${topLevel('/new')} -type d -exec chmod -R u+rwX {} +
${topLevel('/new')} -exec rm -rf {} +
if [ "$(id -u)" = 0 ]; then
  cp -a /old/. /new/
else
  ${topLevel('/old')} -exec sh -c 'cp -a "$@" /new/' sh {} +
  ${find('/old')} ! -user "$(id -u)" -print | head -n 10 | cut -c 6- >/dev/termination-log
fi
sync`;
