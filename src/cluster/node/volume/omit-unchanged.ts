// The part of the copy script that leaves the data of old, large files out of a snapshot. Without
// reflinks, this is what lets an incremental backup cost only what has changed.
import { OMITTED_FILE_BYTES } from '../../../core/api/storage/volume-disk.ts';

/**
 * The time limit for finding unchanged files, because the volume's writers wait meanwhile. On Linux
 * before 6.12, closing a file on a frozen xfs can also block.
 */
const SEARCH_SECONDS_MAX = 3;
/** Starting `dd` again costs about as much as copying a gap of this size. */
const GAP_KIB_MAX = 1024;

/**
 * An awk program that turns filefrag's tables into events. Each is a position in KiB, with the
 * change there in the count of image extents and of extents to omit. The first input lists the
 * image, whose unwritten extents are zeros. In the second input, only extents without special flags
 * count, because a shared extent also belongs to another file.
 */
const EVENTS = `
$1 ~ /^[0-9]+:$/ {
  flags = $NF ~ /:$/ ? "" : $NF
  gsub(/[.:]/, " ")
  if (FILENAME == ARGV[1]) {
    if (flags !~ /unwritten/) printf "%.0f 1 0\\n%.0f -1 0\\n", $2, $3 + 1
  } else if (flags ~ /^(last)?,?(eof)?$/) printf "%.0f 0 1\\n%.0f 0 -1\\n", $4, $5 + 1
}`;

/**
 * An awk program that reads the sorted boundaries of data ranges and omitted ranges, and prints the
 * offset and length of each range to copy.
 */
const RANGES = `
function emit() { if (end > start) printf "%.0f %.0f\\n", start * 1024, (end - start) * 1024 }
{
  if (data > 0 && omitted == 0 && $1 > at) {
    if (at > end + ${GAP_KIB_MAX}) { emit(); start = at }
    end = $1
  }
  at = $1; data += $2; omitted += $3
}
END { emit() }`;

/**
 * Defines `copy_changed MOUNT IMAGE TARGET SECONDS`, for a frozen file system. It fails if it finds
 * nothing to omit or lacks a tool, and the caller then copies everything. A name with a line break
 * could forge a row of the table, so such a file is never omitted.
 */
export const COPY_CHANGED_SCRIPT = `
list_ranges() {
  timeout ${SEARCH_SECONDS_MAX} find "$1" -xdev -type f -links 1 -size +${OMITTED_FILE_BYTES}c \\
    ! -newerct "@$4" ! -path '*\n*' -exec filefrag -e -b1024 {} + >"$3/files" &&
    [ -s "$3/files" ] &&
    filefrag -s -e -b1024 "$2" >"$3/image" &&
    awk '${EVENTS}' "$3/image" "$3/files" >"$3/events" &&
    sort -n -o "$3/events" "$3/events" &&
    awk '${RANGES}' "$3/events"
}
copy_changed() {
  # Only on ext4 is the image known to be described completely by its extents.
  [ "$(stat -f -c %t "$2")" = ef53 ] && mountpoint -q "$1" && mkdir "$3" || return 1
  ranges=$(list_ranges "$@") && [ -n "$ranges" ] && rm -r "$3" || return 1
  (umask 077 && truncate --reference="$2" "$3") || return 1
  echo "$ranges" | while read -r offset length; do
    dd if="$2" of="$3" bs=256K skip="$offset" seek="$offset" count="$length" status=none \\
      iflag=skip_bytes,count_bytes,fullblock oflag=seek_bytes conv=sparse,notrunc || exit 1
  done
}`;
