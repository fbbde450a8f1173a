// The common shape of Kubernetes objects, and accessors for it.
import type { ObjectMeta, OwnerReference } from '../generated/types.ts';

export interface KubernetesObject {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
}

export interface KubernetesList<T extends KubernetesObject = KubernetesObject> {
  apiVersion: string;
  kind: string;
  metadata: {
    resourceVersion?: string;
    continue?: string;
    remainingItemCount?: number;
  };
  items: T[];
}

/** A JSON value as it comes off the wire; integers that a number would round are bigints. */
export type Json = null | boolean | number | bigint | string | Json[] | { [key: string]: Json };
export type JsonObject = { [key: string]: Json };

export function isNumber(value: unknown): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint';
}

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export const stringOrUndefined = (value: unknown) =>
  typeof value === 'string' ? value : undefined;

export const stringOrEmpty = (value: unknown) => stringOrUndefined(value) ?? '';

/** The strings of a list. Other items are dropped, and any other value gives an empty list. */
export function stringItems(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
}

/** A string field of an unvalidated value, or the empty string if it has no such field. */
export function stringField(value: unknown, name: string): string {
  return isJsonObject(value) ? stringOrEmpty(value[name]) : '';
}

/** Reads an own property, so that inherited ones such as `constructor` are not taken for data. */
export function memberOf(object: JsonObject, name: string): Json | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}

/** Sets a member, also one named `__proto__`, which an assignment would treat specially. */
export function setMember(object: JsonObject, name: string, value: Json): void {
  if (name === '__proto__') {
    const property = { value, enumerable: true, configurable: true, writable: true };
    Object.defineProperty(object, name, property);
  } else object[name] = value;
}

/** A mutable deep copy, without undefined properties. */
export function copyJson(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyJson);
  const copy: JsonObject = {};
  for (const [name, member] of Object.entries(value)) {
    if (member !== undefined) setMember(copy, name, copyJson(member));
  }
  return copy;
}

/** The object's name; the empty string before the server has generated one. */
export function nameOf(object: { metadata?: ObjectMeta | undefined }): string {
  return object.metadata?.name ?? '';
}

/** The object's namespace; the empty string for cluster-scoped objects. */
export function namespaceOf(object: { metadata?: ObjectMeta | undefined }): string {
  return object.metadata?.namespace ?? '';
}

/** The namespace and name by which a client addresses the object. */
export function namespacedName(object: { metadata?: ObjectMeta | undefined }): {
  namespace: string;
  name: string;
} {
  return { namespace: namespaceOf(object), name: nameOf(object) };
}

export function uidOf(object: { metadata?: ObjectMeta | undefined }): string {
  return object.metadata?.uid ?? '';
}

/** `namespace/name`, or `name` without a namespace: the key of caches and work queues. */
export function keyOf(object: { metadata?: ObjectMeta | undefined }): string {
  const namespace = namespaceOf(object);
  return namespace === '' ? nameOf(object) : `${namespace}/${nameOf(object)}`;
}

/** Splits what `keyOf` made. */
export function splitKey(key: string): { namespace: string; name: string } {
  const slash = key.indexOf('/');
  return slash < 0
    ? { namespace: '', name: key }
    : { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}

/** True once metadata.deletionTimestamp is set. */
export function isTerminating(object: KubernetesObject): boolean {
  return object.metadata.deletionTimestamp !== undefined;
}

/** Whether the object's controller has reported on its current generation. */
export function isObserved({
  metadata,
  status,
}: {
  metadata: ObjectMeta;
  status?: { observedGeneration?: number | undefined } | undefined;
}): boolean {
  return (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
}

/** The owner reference with `controller: true`, if any. */
export function controllerOf(object: KubernetesObject): OwnerReference | undefined {
  return object.metadata.ownerReferences?.find((reference) => reference.controller === true);
}

/** True if the object's controller reference has the owner's UID. */
export function isControlledBy(object: KubernetesObject, owner: KubernetesObject): boolean {
  return controllerOf(object)?.uid === uidOf(owner);
}

/** A reference to `owner` as its controller (SS-109). */
export function controllerReference(owner: KubernetesObject): OwnerReference {
  return {
    apiVersion: owner.apiVersion,
    kind: owner.kind,
    name: nameOf(owner),
    uid: uidOf(owner),
    controller: true,
    blockOwnerDeletion: true,
  };
}

/** Freezes a value and everything in it; returns it. */
export function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  Object.freeze(value);
  for (const child of Object.values(value)) if (typeof child === 'object') deepFreeze(child);
  return value;
}

/** For messages: `StatefulSet shop/db`. */
export const titleOf = (object: KubernetesObject) => `${object.kind} ${keyOf(object)}`;
