// Finds generated passwords and keys that only `helm upgrade` keeps.
import type { Rule } from '../change.ts';
import { changingCredentials, SECRET_SCENARIOS, valuesText } from '../changing-credentials.ts';
import type { Problem } from '../finding.ts';

export const secretNeedsLookup: Rule = (change) =>
  changingCredentials(change).flatMap((credentials): Problem[] => {
    const kept = credentials.filter(({ isKeptByHelm }) => isKeptByHelm);
    const object = kept[0]?.holder;
    if (!object) return [];
    const message = `The chart generates ${valuesText(kept)}, which only lookup or an install hook keeps. Such a value changes under Argo CD and after a reinstall, while stored data and running clients may still need the old one.`;
    const how =
      "Put the present value into the chart's values, or into a Secret that the chart does not generate.";
    // Helm keeps the value, so this upgrade changes nothing about it.
    const isUnchanged = change.renders.previous !== undefined;
    const steps = [{ how }];
    return [
      { severity: 'warning', object, message, steps, isUnchanged, scenarios: SECRET_SCENARIOS },
    ];
  });
