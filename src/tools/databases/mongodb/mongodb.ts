// The steps for MongoDB. Most concern only those that Ordinal's operator runs.
import { nameOf, titleOf } from '../../../core/api/meta/object.ts';
import { MONGODB } from '../../catalog/plan/databases/mongodb.ts';
import type { DatabaseSteps } from '../steps.ts';
import { blockingPatch, hostsOfMongodb } from './blocked-hosts.ts';
import { checkBlockedHosts, UNKNOWN_TERM, warnOfUnknownTerm } from './restore-checks.ts';
import { fcvObstacle, replicaSetIdsIn } from './stored-facts.ts';

export const MONGODB_STEPS: DatabaseSteps = {
  beforeRefresh: checkBlockedHosts,
  // A member that does not find its own address in its data serves no reads.
  withForeignPeers({ set, database, isCertain }) {
    if (database !== MONGODB.name) return undefined;
    return `the copy of ${titleOf(set)} serves no reads, ${isCertain ? 'because' : 'if'} the host names in its replica set are those of the original; see "Reading a copy of MongoDB" in docs/reference/copy.md`;
  },
  operated: {
    kind: 'MongoDB',
    credentials: 'passwords and keyfile',
    afterRestore: UNKNOWN_TERM,
    copyKeepsItsSize: true,
    patchOfCopy: (copy, original, near) =>
      blockingPatch(copy, hostsOfMongodb(nameOf(original), near)),
    identitiesIn: replicaSetIdsIn,
    obstacleToStart: fcvObstacle,
    beforeRestore: warnOfUnknownTerm,
  },
};
