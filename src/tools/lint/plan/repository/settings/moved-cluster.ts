// Finds applications with data that go to another cluster.
import { kindAndNameOf, listText } from '../../object-names.ts';
import type { RenderedApplicationPair } from '../pairs.ts';
import { changesOf } from '../places.ts';
import type { RenderedApplication } from '../rendered-application.ts';
import { declarationTitleOf } from '../tools.ts';
import { containsPlaceholder } from '../unknown-values.ts';
import { objectsWithData, type SettingCheck } from './setting-check.ts';

export function movedClusterCheck(pairs: readonly RenderedApplicationPair[]): SettingCheck {
  // If the cluster is part of the `id`, a moved application appears as one removal and one
  // addition.
  const removed = new Map(
    pairs.flatMap(({ old, next }) =>
      old && !next ? [[declarationTitleOf(old), old] as const] : [],
    ),
  );
  return (pair) => {
    const { next } = pair;
    const old = next && (pair.old ?? removed.get(declarationTitleOf(next)));
    if (!old || !next || addressOf(old) === addressOf(next)) return undefined;
    const left = objectsWithData(old);
    const [object] = objectsWithData(next);
    if (left.length === 0 || !object) return undefined;
    const isCertain = !mayBeSame(old, next);
    const outcome = `the data of ${listText(left.map(kindAndNameOf))} stays behind, and the application starts without it`;
    const line = changesOf({ ...pair, old }).find(({ text }) =>
      [next, old].some(({ destination }) => destination && text.includes(destination)),
    );
    return {
      rule: 'data-left-behind',
      severity: isCertain ? 'error' : 'warning',
      object,
      message: `The destination of ${declarationTitleOf(next)} changes from ${clusterText(old)} to ${clusterText(next)}. ${isCertain ? 'So' : 'Unless both are the same cluster,'} ${outcome}.`,
      how: 'Keep the destination, or copy the data with ordinal backup and ordinal restore. If the data is already there, accept this finding.',
      place: line,
    };
  };
}

const addressOf = ({ destination = '' }: RenderedApplication) =>
  destination.replace(/(:443)?\/*$/, '');

function clusterText({ deployer, destination }: RenderedApplication): string {
  const context = `the ${destination ? `context ${destination}` : 'current context'}`;
  return {
    argocd: destination ?? "Argo CD's own cluster",
    flux: destination ? `the cluster of the kubeconfig ${destination}` : "Flux's own cluster",
    helmfile: context,
    helm: context,
    kubectl: context,
  }[deployer];
}

function mayBeSame(...both: [RenderedApplication, RenderedApplication]): boolean {
  const isUnknown = ({ unknown = [], destination = '' }: RenderedApplication) =>
    unknown.some((value) => containsPlaceholder(value, destination));
  if (both.some(isUnknown)) return true;
  const named = both.flatMap(({ destination }) => destination ?? []);
  switch (both[0].deployer) {
    case 'argocd':
      // One version may refer to the same cluster by name and the other by URL.
      return named.filter((word) => !word.includes('://')).length === 1;
    case 'flux':
      // Two different Secrets may hold credentials for the same cluster.
      return named.length === 2;
    case 'helmfile':
    case 'helm':
    case 'kubectl':
      // A version that names no context uses the current one, which may be the other version's.
      return named.length === 1;
  }
}
