// The warning of `why` for a database that keeps its files outside its PVC.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { locationText } from '../../../catalog/plan/data/data-outside.ts';
import { actionsOn } from '../../../stops/plan/finding-states.ts';
import { correctionOf } from '../../../stops/plan/lost-data.ts';
import type { ClusterFacts } from '../facts.ts';

export function notesOnDataOutside(pods: readonly Pod[], facts: ClusterFacts): string[] {
  const notes = (facts.dataOutside ?? [])
    .filter((finding) => pods.includes(finding.pod) && actionsOn(finding).why === 'warn')
    .map(({ outside }) => {
      const loss = outside.isCertain ? 'is lost' : 'is probably lost';
      return `warning: the data ${loss} with its pod, because ${locationText(outside)}. To keep it, ${correctionOf(outside)}`;
    });
  return [...new Set(notes)];
}
