// The databases that a set runs, also in images that the catalog does not know. Pure.
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import type { Database } from '../../../catalog/plan/database.ts';
import { podSpecsOf } from '../../objects/shared-volumes.ts';

export const databasesOfSet = (set: AnySet): Database[] =>
  podSpecsOf(set)
    .flatMap(serversOfPod)
    .map(({ database }) => database);
