// Users and groups by the files of an image.
import { expect, test } from 'vitest';
import type { Pod, PodSecurityContext } from '../../../core/api/generated/types.ts';
import { containerUser } from './container-user.ts';
import { groupsOf, imageUser } from './image-user.ts';

const files = {
  passwd: 'root:x:0:0::/:\napp:x:1000:1000::/:\n',
  group: 'root:x:0:\nstaff:x:50:other,app\napp:x:1000:\nvideo:x:44:app\n',
};

function userOf(user: string, securityContext: PodSecurityContext = {}) {
  const defaults = {
    ...imageUser(user, files),
    groupOf: (uid: number) => imageUser(`${uid}`, files).gid,
    groupsOf: (uid: number) => groupsOf(uid, files),
  };
  const spec = { containers: [], securityContext };
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec };
  return containerUser(pod, { name: 'main' }, defaults);
}

test.each([
  ['app', {}, 1000],
  ['app:video', {}, 44],
  ['1000:7', {}, 7],
  ['', { runAsUser: 1000 }, 1000],
  ['', { runAsUser: 1000, runAsGroup: 7 }, 7],
])(
  'the image user %j with the securityContext %j keeps its supplemental groups from the image',
  (user, context, gid) => {
    expect(userOf(user, context)).toEqual({ uid: 1000, gid, supplementalGroups: [50, 44] });
  },
);

test("the image's groups are omitted with supplementalGroupsPolicy Strict, or if runAsUser is not in the image", () => {
  const supplementalGroupsPolicy = 'Strict';
  expect(userOf('app', { supplementalGroupsPolicy }).supplementalGroups).toEqual([]);
  expect(userOf('app', { runAsUser: 5 }).supplementalGroups).toEqual([]);
});
