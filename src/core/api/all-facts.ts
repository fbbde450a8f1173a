// The facts of all groups; scripts/generate-fact-tables.mjs reads them at build time.
import { admissionregistrationTypeFacts } from './admissionregistration/type-facts.ts';
import { apiextensionsTypeFacts } from './apiextensions/type-facts.ts';
import { apiregistrationTypeFacts } from './apiregistration/type-facts.ts';
import { appsTypeFacts } from './apps/type-facts.ts';
import { authenticationTypeFacts } from './authentication/type-facts.ts';
import { authorizationTypeFacts } from './authorization/type-facts.ts';
import { autoscalingTypeFacts } from './autoscaling/type-facts.ts';
import { batchTypeFacts } from './batch/type-facts.ts';
import { certificatesTypeFacts } from './certificates/type-facts.ts';
import { coordinationTypeFacts } from './coordination/type-facts.ts';
import { containerTypeFacts } from './core/pod/container-facts.ts';
import { podTypeFacts } from './core/pod/pod-facts.ts';
import { coreTypeFacts } from './core/type-facts.ts';
import { volumeTypeFacts } from './core/volume/volume-facts.ts';
import { discoveryTypeFacts } from './discovery/type-facts.ts';
import { eventsTypeFacts } from './events/type-facts.ts';
import { flowcontrolTypeFacts } from './flowcontrol/type-facts.ts';
import type { GroupFacts } from './group-facts.ts';
import { metaTypeFacts } from './meta/type-facts.ts';
import { networkingTypeFacts } from './networking/type-facts.ts';
import { nodeTypeFacts } from './node/type-facts.ts';
import { policyTypeFacts } from './policy/type-facts.ts';
import { rbacTypeFacts } from './rbac/type-facts.ts';
import { resourceTypeFacts } from './resource/type-facts.ts';
import { schedulingTypeFacts } from './scheduling/type-facts.ts';
import { storageTypeFacts } from './storage/type-facts.ts';

export { laterFields } from './core/pod/later-facts.ts';

export const allFacts: readonly GroupFacts[] = [
  metaTypeFacts,
  volumeTypeFacts,
  containerTypeFacts,
  podTypeFacts,
  coreTypeFacts,
  appsTypeFacts,
  storageTypeFacts,
  discoveryTypeFacts,
  coordinationTypeFacts,
  policyTypeFacts,
  autoscalingTypeFacts,
  batchTypeFacts,
  certificatesTypeFacts,
  networkingTypeFacts,
  flowcontrolTypeFacts,
  admissionregistrationTypeFacts,
  resourceTypeFacts,
  schedulingTypeFacts,
  nodeTypeFacts,
  rbacTypeFacts,
  eventsTypeFacts,
  apiextensionsTypeFacts,
  apiregistrationTypeFacts,
  authenticationTypeFacts,
  authorizationTypeFacts,
];
