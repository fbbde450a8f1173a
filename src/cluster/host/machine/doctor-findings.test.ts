import { expect, test } from 'vitest';
import type { SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { doctorFindings, mainFinding } from './doctor-findings.ts';
import type { MachineFacts } from './machine-facts.ts';

const sandbox: SandboxAbilities = {
  refusal: undefined,
  rootless: true,
  rootLevel: 'directories',
  changes: 'disk',
  userIds: 'single',
  ids: 'single',
  cgroups: { version: 2, memory: '/m', cpu: '/c' },
  missingTools: [],
  runtime: {} as SandboxAbilities['runtime'],
};

/** A non-root user on a machine without any problems. */
const fine: MachineFacts = {
  sandbox,
  isRoot: false,
  userName: 'jane',
  isContainer: false,
  isFiltered: false,
  settings: { 'user.max_user_namespaces': '96356' },
  watches: { instancesMax: 1024, areUsedUp: false },
  packageManager: 'apt',
  hasUnifiedCgroups: true,
  hasNft: true,
  hasResolver: true,
  hasNssWrapper: false,
  missingIdTools: [],
  hasIdRange: true,
  freeId: 165_536,
};
const refused = { ...sandbox, refusal: 'the kernel refuses namespaces' };

const remediesOf = (facts: Partial<MachineFacts>) =>
  doctorFindings({ ...fine, ...facts }).flatMap(({ remedies }) => remedies);

test('doctor has no findings on a machine that meets all requirements', () => {
  expect(doctorFindings(fine)).toEqual([]);
});

test('doctor advises an AppArmor profile if AppArmor blocks user namespaces', () => {
  const settings = { 'kernel.apparmor_restrict_unprivileged_userns': '1' };
  const [remedy, ...others] = remediesOf({ sandbox: refused, settings });
  expect(remedy).toMatch(/ doctor --apparmor \| sudo sh$/);
  expect(others).toEqual([]);
  // It does not matter where nothing is refused.
  expect(remediesOf({ settings })).toEqual([]);
});

test.each([
  ['kernel.unprivileged_userns_clone', '0', '1'],
  ['user.max_user_namespaces', '0', '15000'],
])('doctor advises a sysctl if %s disables user namespaces', (name, value, allow) => {
  const [remedy, ...others] = remediesOf({ sandbox: refused, settings: { [name]: value } });
  expect(remedy).toMatch(new RegExp(`^echo ${name}=${allow} \\| sudo tee /etc/sysctl.d/`));
  expect(others).toEqual([]);
  expect(remediesOf({ settings: { [name]: value } })).toEqual([]);
});

test('doctor advises capabilities for an unprivileged container', () => {
  const facts = { ...fine, sandbox: refused, isContainer: true, isRoot: true };
  expect(mainFinding(facts)?.remedies[0]).toMatch(
    /^docker run --cap-add SYS_ADMIN .*--privileged$/,
  );
});

test('doctor advises nftables if nft is missing and sandboxes work', () => {
  expect(remediesOf({ hasNft: false })).toEqual(['sudo apt install nftables']);
  expect(remediesOf({ hasNft: false, sandbox: refused })).toEqual([]);
});

test('where pods run as plain processes, doctor advises a compiler before libnss-wrapper', () => {
  const compiler = expect.stringMatching(/^sudo apt install gcc libc6-dev /);
  const lacking = { hasResolver: false, sandbox: refused };
  expect(remediesOf({ hasResolver: false })).toEqual([]);
  expect(remediesOf({ sandbox: refused })).toEqual([]);
  expect(remediesOf({ ...lacking, hasNssWrapper: true })).toEqual([compiler]);
  expect(remediesOf(lacking)).toEqual([
    compiler,
    expect.stringMatching(/^sudo apt install libnss-wrapper .*can crash/),
  ]);
});

test('doctor advises more inotify instances if the limit is low or used up', () => {
  const allowed = (watches: MachineFacts['watches']) =>
    remediesOf({ watches }).map((text) => /^echo (\S+) \| sudo tee .* sysctl -p /.exec(text)?.[1]);
  const raised = ['fs.inotify.max_user_instances=1024'];
  expect(allowed({ instancesMax: 128, areUsedUp: false })).toEqual(raised);
  expect(allowed({ instancesMax: 129, areUsedUp: false })).toEqual([]);
  expect(allowed({ instancesMax: 1024, areUsedUp: true })).toEqual([
    'fs.inotify.max_user_instances=4096',
  ]);
});

test("doctor names the packages of missing programs, for the machine's package manager", () => {
  const missing = { ...refused, missingTools: ['ip', 'unshare', 'setpriv'] };
  expect(remediesOf({ sandbox: missing })).toEqual(['sudo apt install iproute2 util-linux']);
  expect(remediesOf({ sandbox: missing, packageManager: 'dnf', isRoot: true })).toEqual([
    'dnf install iproute util-linux',
  ]);
});

test('doctor advises a delegated systemd scope if cgroups v2 are not usable', () => {
  const cgroups = { version: undefined, memory: undefined, cpu: undefined };
  const [remedy] = remediesOf({ sandbox: { ...sandbox, cgroups } });
  expect(remedy).toMatch(/^systemd-run --user --scope -p Delegate=yes .* up$/);
  expect(remediesOf({ sandbox: { ...sandbox, cgroups }, hasUnifiedCgroups: false })).toEqual([]);
});

test('doctor advises uidmap and subordinate IDs if the user has none', () => {
  expect(remediesOf({ missingIdTools: ['newuidmap'], hasIdRange: false })).toEqual([
    'sudo apt install uidmap',
    'sudo usermod --add-subuids 165536-231071 --add-subgids 165536-231071 jane',
  ]);
});
