// The API server's rules for CSIDriver, CSINode and CSIStorageCapacity.
import {
  dnsSubdomain,
  immutable,
  nonNegative,
  NOT_NEGATIVE,
  oneOf,
  qualifiedName,
  requiredText,
  type Causes,
} from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { labelSelectorWarnings } from '../core/pod/scheduling-warnings.ts';
import { validateDriverName } from '../core/volume/volume-validation.ts';
import type {
  CSIDriver,
  CSIDriverSpec,
  CSINode,
  CSINodeDriver,
  CSIStorageCapacity,
  StorageV1TokenRequest,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { validateLabelSelector } from '../meta/labels.ts';
import { parseQuantity, quantitySign } from '../meta/quantity.ts';
import { simpleKind } from '../simple-kind.ts';

const SPEC = fieldPath('spec');
const CLUSTER_WIDE = { namespaced: false, nameRule: subdomainName };
const FS_GROUP_POLICIES = ['File', 'None', 'ReadWriteOnceWithFSType'];
const LIFECYCLE_MODES = ['Persistent', 'Ephemeral'];
const TOKEN_MIN_SECONDS = 600;
const TOKEN_MAX_SECONDS = 2 ** 32;
const UPDATE_PERIOD_MIN_SECONDS = 10;
const NODE_ID_MAX = 256;
const TOKENS_IN_ATTRIBUTES =
  'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, ' +
  'set to true to prevent possible logging of tokens in volume attributes';

export const csiDriverRules = simpleKind<CSIDriver>({
  unconditionalUpdate: false,
  applyDefaults(driver) {
    driver.spec ??= {};
    const { spec } = driver;
    spec.attachRequired ??= true;
    spec.podInfoOnMount ??= false;
    spec.storageCapacity ??= false;
    spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType';
    spec.requiresRepublish ??= false;
    spec.seLinuxMount ??= false;
    if ((spec.volumeLifecycleModes ?? []).length === 0) spec.volumeLifecycleModes = ['Persistent'];
  },
  prepareForCreate: dropSchedulingHint,
  prepareForUpdate(driver, old) {
    dropSchedulingHint(driver);
    // As upstream, a new CSIDriver has no generation, but each spec change still increments it.
    if (semanticEqual(driver.spec, old.spec)) return;
    driver.metadata.generation = (old.metadata.generation ?? 0) + 1;
  },
  check: (driver) => validateDriverSpec(specOf(driver)),
  validateUpdate(driver, previous) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(driver.metadata, previous.metadata));
    const spec = specOf(driver);
    const old = specOf(previous);
    addAll(causes, validateDriverSpec(spec));
    addAll(
      causes,
      immutable(spec.attachRequired, old.attachRequired, SPEC.child('attachedRequired')),
    );
    const modesPath = SPEC.child('volumeLifecycleModes');
    addAll(causes, immutable(spec.volumeLifecycleModes, old.volumeLifecycleModes, modesPath));
    return causes;
  },
  warnings({ spec }, old) {
    const requests = spec?.tokenRequests ?? [];
    if (requests.length === 0 || spec?.serviceAccountTokenInSecrets !== undefined) return [];
    const changed = old === undefined || !semanticEqual(requests, old.spec?.tokenRequests);
    return changed ? [TOKENS_IN_ATTRIBUTES] : [];
  },
});

function specOf({ spec }: { readonly spec?: CSIDriverSpec }): CSIDriverSpec {
  return spec ?? {};
}

/** Drops `preventPodSchedulingIfMissing`, whose feature gate is off. */
function dropSchedulingHint({ spec }: CSIDriver): void {
  delete spec?.preventPodSchedulingIfMissing;
}

function validateDriverSpec(spec: CSIDriverSpec): Causes {
  const { tokenRequests = [], nodeAllocatableUpdatePeriodSeconds: period } = spec;
  const causes: StatusCause[] = [];
  addAll(causes, oneOf(spec.fsGroupPolicy, SPEC.child('fsGroupPolicy'), FS_GROUP_POLICIES));
  addAll(causes, validateTokenRequests(tokenRequests, SPEC.child('tokenRequests')));
  for (const mode of spec.volumeLifecycleModes ?? []) {
    if (LIFECYCLE_MODES.includes(mode)) continue;
    causes.push(notSupported(SPEC.child('volumeLifecycleModes'), mode, LIFECYCLE_MODES));
  }
  if (period !== undefined && period < UPDATE_PERIOD_MIN_SECONDS) {
    const message = 'must be greater than or equal to 10 seconds';
    causes.push(invalidValue(SPEC.child('nodeAllocatableUpdatePeriodSeconds'), period, message));
  }
  const inSecrets = spec.serviceAccountTokenInSecrets;
  if (inSecrets === undefined || tokenRequests.length > 0) return causes;
  const message = 'serviceAccountTokenInSecrets is set but no tokenRequests are specified';
  causes.push(invalidValue(SPEC.child('serviceAccountTokenInSecrets'), inSecrets, message));
  return causes;
}

function validateTokenRequests(
  requests: readonly StorageV1TokenRequest[],
  path: FieldPath,
): Causes {
  const audiences = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [index, { audience = '', expirationSeconds: seconds }] of requests.entries()) {
    const at = path.index(index);
    if (audiences.has(audience)) {
      causes.push(duplicate(at.child('audience'), audience));
      continue;
    }
    audiences.add(audience);
    if (seconds === undefined) continue;
    const secondsPath = at.child('expirationSeconds');
    if (seconds < TOKEN_MIN_SECONDS) {
      causes.push(
        invalidValue(secondsPath, seconds, 'may not specify a duration less than 10 minutes'),
      );
    } else if (seconds > TOKEN_MAX_SECONDS) {
      const message = 'may not specify a duration larger than 2^32 seconds';
      causes.push(invalidValue(secondsPath, seconds, message));
    }
  }
  return causes;
}

export const csiNodeRules = simpleKind<CSINode>({
  unconditionalUpdate: false,
  check: ({ spec }) => validateDrivers(spec?.drivers ?? []),
  validateUpdate({ metadata, spec }, old) {
    const drivers = spec?.drivers ?? [];
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadata(metadata, CLUSTER_WIDE));
    addAll(causes, validateDrivers(drivers));
    for (const before of old.spec?.drivers ?? []) {
      for (const driver of drivers) {
        if (driver.name !== before.name) continue;
        addAll(causes, immutable(fixedPart(driver), fixedPart(before), SPEC.child('drivers')));
      }
    }
    return causes;
  },
});

/** The immutable fields of a node's driver, in upstream's internal form. */
function fixedPart({ name, nodeID, topologyKeys }: CSINodeDriver): object {
  const keys = topologyKeys ?? null;
  return { Name: name, NodeID: nodeID, TopologyKeys: keys, Allocatable: null };
}

function validateDrivers(drivers: readonly Partial<CSINodeDriver>[]): Causes {
  const names = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [index, driver] of drivers.entries()) {
    const path = SPEC.child('drivers').index(index);
    const { name = '', nodeID = '' } = driver;
    addAll(causes, validateDriverName(name, path.child('name')));
    const idPath = path.child('nodeID');
    addAll(causes, requiredText(nodeID, idPath));
    if (Buffer.byteLength(nodeID) > NODE_ID_MAX) {
      causes.push(invalidValue(idPath, nodeID, `must be ${NODE_ID_MAX} characters or less`));
    }
    addAll(causes, nonNegative(driver.allocatable?.count, path.child('allocatable', 'count')));
    if (names.has(name)) causes.push(duplicate(path.child('name'), name));
    names.add(name);
    addAll(causes, validateTopologyKeys(driver.topologyKeys ?? [], path));
  }
  return causes;
}

/**
 * Validates topology keys. As upstream, all errors are reported at the driver's path, not at the
 * key's.
 */
function validateTopologyKeys(keys: readonly string[], path: FieldPath): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const key of keys) {
    if (key === '') causes.push(required(path));
    if (seen.has(key)) causes.push(duplicate(path, key));
    seen.add(key);
    addAll(causes, qualifiedName(key, path));
  }
  return causes;
}

export const csiStorageCapacityRules = simpleKind<CSIStorageCapacity>({
  namespaced: true,
  unconditionalUpdate: false,
  check: validateCapacity,
  validateUpdate(capacity, old) {
    const causes: StatusCause[] = [];
    addAll(
      causes,
      validateMetadata(capacity.metadata, { namespaced: true, nameRule: subdomainName }),
    );
    addAll(causes, validateCapacity(capacity));
    addAll(causes, validateMetadataUpdate(capacity.metadata, old.metadata));
    addAll(causes, immutable(capacity.nodeTopology, old.nodeTopology, fieldPath('nodeTopology')));
    const classPath = fieldPath('storageClassName');
    addAll(causes, immutable(capacity.storageClassName, old.storageClassName, classPath));
    return causes;
  },
  warnings: ({ nodeTopology }) => [
    ...labelSelectorWarnings(nodeTopology, fieldPath('nodeTopology')),
  ],
});

function validateCapacity({
  nodeTopology,
  storageClassName,
  capacity,
}: CSIStorageCapacity): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateLabelSelector(nodeTopology, fieldPath('nodeTopology')));
  addAll(causes, dnsSubdomain(storageClassName ?? '', fieldPath('storageClassName')));
  if (capacity === undefined || quantitySign(parseQuantity(capacity)) >= 0) return causes;
  causes.push(invalidValue(fieldPath('capacity'), capacity, NOT_NEGATIVE));
  return causes;
}
