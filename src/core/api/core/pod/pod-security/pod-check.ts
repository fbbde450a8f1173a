// The types and message helpers that the Pod Security checks share.
import type { Container, PodSpec, SecurityContext } from '../../../generated/types.ts';

/** A pod or a template of pods. */
export interface CheckedPod {
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: PodSpec;
}

/** What is wrong with a pod. */
export interface Finding {
  /** A short name for the violation, such as `host namespaces`. */
  readonly reason: string;
  /** The offending settings, such as `hostNetwork=true`. */
  readonly detail: string;
}

export interface PodCheck {
  /** Checks are made, and findings listed, in the order of the ids. */
  readonly id: string;
  /** The first Kubernetes minor version that has this check. Default: 0. */
  readonly since?: number;
  /** The id of a baseline check that this one replaces in the level restricted. */
  readonly overrides?: string;
  /**
   * Returns the pod's violation, if any, under the policy of the Kubernetes minor version `minor`.
   */
  find(pod: CheckedPod, minor: number): Finding | undefined;
}

/** All containers, in the order upstream visits them. */
export function containersOf({ spec }: CheckedPod): Container[] {
  return [
    ...(spec.initContainers ?? []),
    ...(spec.containers ?? []),
    ...((spec.ephemeralContainers ?? []) as Container[]),
  ];
}

export function quoted(items: readonly string[]): string {
  return items.map((item) => `"${item}"`).join(', ');
}

/** Returns the items sorted and without duplicates. */
export function distinct(items: readonly string[]): string[] {
  return [...new Set(items)].sort();
}

/** Returns the singular `one` for exactly one item, and the plural `several` otherwise. */
export function plural(items: readonly string[], one: string, several = `${one}s`): string {
  return items.length === 1 ? one : several;
}

/** Names containers in a message: `container "a"` or `containers "a", "b"`. */
export function namesOf(containers: readonly { name: string }[]): string {
  const names = containers.map(({ name }) => name);
  return `${plural(names, 'container')} ${quoted(names)}`;
}

/** Containers whose security context is wrong. */
export function containersWhere(
  pod: CheckedPod,
  isWrong: (context: SecurityContext, container: Container) => boolean,
): Container[] {
  return containersOf(pod).filter((own) => isWrong(own.securityContext ?? {}, own));
}

/**
 * Names where a forbidden value is set: `pod and containers "a", "b"`. Undefined if neither the pod
 * nor a container sets it.
 */
export function offendersText(pod: boolean, containers: readonly Container[]): string | undefined {
  const setters = [
    ...(pod ? ['pod'] : []),
    ...(containers.length > 0 ? [namesOf(containers)] : []),
  ];
  return setters.length === 0 ? undefined : setters.join(' and ');
}

/** True for a pod in a user namespace, for which some checks are relaxed. */
export function usesUserNamespace({ spec }: CheckedPod): boolean {
  return spec.hostUsers === false;
}

export function isWindows({ spec }: CheckedPod): boolean {
  return spec.os?.name === 'windows';
}
