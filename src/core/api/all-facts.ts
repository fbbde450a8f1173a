// The facts of all groups; scripts/generate-fact-tables.mjs reads them at build time.
import { admissionregistrationFacts } from './admissionregistration/type-facts.ts';
import { apiextensionsFacts } from './apiextensions/type-facts.ts';
import { apiregistrationFacts } from './apiregistration/type-facts.ts';
import { appsFacts } from './apps/type-facts.ts';
import { authenticationFacts } from './authentication/type-facts.ts';
import { authorizationFacts } from './authorization/type-facts.ts';
import { autoscalingFacts } from './autoscaling/type-facts.ts';
import { batchFacts } from './batch/type-facts.ts';
import { certificatesFacts } from './certificates/type-facts.ts';
import { coordinationFacts } from './coordination/type-facts.ts';
import { containerFacts } from './core/pod/container-facts.ts';
import { podFacts } from './core/pod/pod-facts.ts';
import { coreFacts } from './core/type-facts.ts';
import { volumeFacts } from './core/volume/volume-facts.ts';
import { discoveryFacts } from './discovery/type-facts.ts';
import { eventsFacts } from './events/type-facts.ts';
import { flowcontrolFacts } from './flowcontrol/type-facts.ts';
import type { GroupFacts } from './group-facts.ts';
import { metaFacts } from './meta/type-facts.ts';
import { networkingFacts } from './networking/type-facts.ts';
import { nodeFacts } from './node/type-facts.ts';
import { policyFacts } from './policy/type-facts.ts';
import { rbacFacts } from './rbac/type-facts.ts';
import { resourceFacts } from './resource/type-facts.ts';
import { schedulingFacts } from './scheduling/type-facts.ts';
import { storageFacts } from './storage/type-facts.ts';

export const allFacts: readonly GroupFacts[] = [
  metaFacts,
  volumeFacts,
  containerFacts,
  podFacts,
  coreFacts,
  appsFacts,
  storageFacts,
  discoveryFacts,
  coordinationFacts,
  policyFacts,
  autoscalingFacts,
  batchFacts,
  certificatesFacts,
  networkingFacts,
  flowcontrolFacts,
  admissionregistrationFacts,
  resourceFacts,
  schedulingFacts,
  nodeFacts,
  rbacFacts,
  eventsFacts,
  apiextensionsFacts,
  apiregistrationFacts,
  authenticationFacts,
  authorizationFacts,
];
