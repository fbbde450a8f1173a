// Finds the Flux objects that apply an owner. If their source declares the owner's switch, such as
// `suspend: false`, their next apply undoes a suspension.
import { ownerMarksOf, type OwnerMark } from './owner-marks.ts';
import type { Owner } from './suspension.ts';

const names = (mark: OwnerMark, { kind, namespace, name }: Owner) =>
  mark.kind === kind && mark.name === name && (mark.namespace ?? namespace) === namespace;

/**
 * A sentence for each parent. `owners` are suspended together, so none of them counts as a parent.
 * That includes a Kustomization that applies itself, as after a bootstrap.
 */
export function fluxParentWarnings(owners: readonly Owner[]): string[] {
  return owners.flatMap(({ title, live }) =>
    (live ? ownerMarksOf(live) : [])
      .filter((mark) => mark.tool === 'Flux' && !owners.some((owner) => names(mark, owner)))
      .map(({ kind, namespace, name }) => {
        const parent = `Flux ${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
        return `${parent} applies ${title}, and resumes it if its source says so; suspend that parent too, unless it is suspended already`;
      }),
  );
}
