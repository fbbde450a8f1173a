// The warning of `why` for a database that keeps its files outside its PVC.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { isGuessOfLatest } from '../../../catalog/plan/data/data-directories.ts';
import { locationText, mountAdvice } from '../../../catalog/plan/data/data-outside.ts';
import { actionsOn } from '../../../stops/plan/finding-states.ts';
import { correctionOf, hasFilesToLose } from '../../../stops/plan/lost-data.ts';
import type { ClusterFacts } from '../facts.ts';

export function notesOnDataOutside(pods: readonly Pod[], facts: ClusterFacts): Concern[] {
  const notes = (facts.dataOutside ?? [])
    .filter((finding) => pods.includes(finding.pod) && actionsOn(finding).why === 'warn')
    .filter(({ outside }) => !isGuessOfLatest(outside.directory))
    .map(({ outside }) => {
      const loss = outside.isCertain ? 'is lost' : 'is probably lost';
      // The new mount replaces all pods, so one with files is enough to need a dump.
      const hasFiles = pods.some((pod) => hasFilesToLose(pod, outside));
      const advice = hasFiles ? correctionOf(outside) : mountAdvice(outside);
      return `the data ${loss} with its pod, because ${locationText(outside)}. To keep it, ${advice}`;
    });
  return [...new Set(notes)].map((text) => asWarning('data-not-on-pvc', text));
}
