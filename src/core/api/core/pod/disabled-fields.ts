// Drops the fields of pods and templates whose feature gates are off. As upstream, a field is kept
// if the stored object already uses it.
import { gateEnabled } from '../../feature-gates.ts';
import type { PodSpec, PodTemplateSpec, VolumeProjection } from '../../generated/types.ts';
import type { RuleContext } from '../../kind-rules.ts';
import { allContainers } from './located-containers.ts';

/** As dropDisabledFields, for the template of a workload. */
export function dropDisabledTemplateFields(
  template: PodTemplateSpec | undefined,
  old: PodTemplateSpec | undefined,
  context: RuleContext,
): void {
  dropDisabledFields(template?.spec, old?.spec, context);
}

/** Drops gated fields in place. `old` is the stored spec on an update. */
export function dropDisabledFields(
  spec: PodSpec | undefined,
  old: PodSpec | undefined,
  context: RuleContext,
): void {
  if (spec === undefined) return;
  const sources = projections(spec);
  for (const field of ['clusterTrustBundle', 'podCertificate'] as const) {
    const isSet = (source: VolumeProjection) => source[field] !== undefined;
    if (!sources.some(isSet) || projections(old).some(isSet)) continue;
    for (const source of sources) delete source[field];
  }
  if (old?.schedulingGroup === undefined) delete spec.schedulingGroup;
  if (!gateEnabled(context, 'ContainerStopSignals')) dropStopSignals(spec, old);
}

function projections(spec: PodSpec | undefined) {
  return (spec?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
}

function dropStopSignals(spec: PodSpec, old: PodSpec | undefined): void {
  const stored = old ? allContainers(old) : [];
  if (stored.some(({ lifecycle }) => lifecycle?.stopSignal !== undefined)) return;
  for (const container of allContainers(spec)) {
    if (container.lifecycle?.stopSignal === undefined) continue;
    const { stopSignal: _, ...rest } = container.lifecycle;
    if (Object.keys(rest).length > 0) container.lifecycle = rest;
    else delete container.lifecycle;
  }
}
