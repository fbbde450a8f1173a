// Generates an AppArmor profile. Ubuntu 23.10 and later deny user namespaces to programs without a
// profile that allows them, and the `unshare` profile of 25.04 allows no mounts. The script grants
// the minimum: copies of two programs that only this user may run, and a profile for those copies.
import { userInfo } from 'node:os';
import { ALLOWED_TOOLS } from '../../node/runtime/command-runner.ts';

/** Returns a shell script for root to run. */
export function appArmorScript(): string {
  const { gid } = userInfo();
  return `# Lets Ordinal sandbox the pods of group ${gid}. To undo it:
#   rm -r ${ALLOWED_TOOLS} /etc/apparmor.d/ordinal && systemctl reload apparmor
set -e
mkdir -p ${ALLOWED_TOOLS}
for program in unshare nsenter; do
  install -o root -g ${gid} -m 0750 "$(PATH=/usr/bin:/bin command -v $program)" ${ALLOWED_TOOLS}/$program
done
cat >/etc/apparmor.d/ordinal <<'END'
abi <abi/4.0>,
include <tunables/global>

profile ordinal ${ALLOWED_TOOLS}/{unshare,nsenter} flags=(unconfined) {
  userns,
  include if exists <local/ordinal>
}
END
apparmor_parser --replace /etc/apparmor.d/ordinal
echo 'Pods are sandboxed from the next start of Ordinal on.'
`;
}
