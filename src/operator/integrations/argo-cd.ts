// Health checks for Argo CD, which shows a kind that it does not know as always healthy.
import { ORDINAL_GROUP } from '../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../core/api/ordinal/operator-names.ts';

// The Lua health check. Argo CD runs it without Lua's standard libraries, and passes the object in
// `obj`.
const HEALTH_SCRIPT = `local status = obj.status or {}
if (status.observedGeneration or -1) < (obj.metadata.generation or 0) then
  return { status = "Progressing", message = "the controller has not observed the newest spec" }
end
local conditions = {}
for _, condition in ipairs(status.conditions or {}) do
  conditions[condition.type] = condition
end
local stalled, ready = conditions.Stalled or {}, conditions.Ready or {}
if stalled.status == "True" then
  return { status = "Degraded", message = stalled.message or stalled.reason }
end
if obj.spec.paused == true then
  return { status = "Suspended", message = "the rollout is paused" }
end
if ready.status == "True" then
  return { status = "Healthy", message = ready.message }
end
return { status = "Progressing", message = ready.message or "waiting for the condition Ready" }
`;

const KINDS = [
  `${ORDINAL_GROUP}_OrdinalSet`,
  `${DATABASES_GROUP}_Cassandra`,
  `${DATABASES_GROUP}_MongoDB`,
];

/**
 * Returns a merge patch for the ConfigMap `argocd-cm`. It is not a full manifest, because applying
 * one would drop the ConfigMap's other keys.
 */
export function argoCdPatch(): object {
  const checks = KINDS.map((kind) => [`resource.customizations.health.${kind}`, HEALTH_SCRIPT]);
  return { data: Object.fromEntries(checks) };
}
