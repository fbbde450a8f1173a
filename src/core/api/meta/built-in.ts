// Tells the kinds of Kubernetes itself from custom resources.
import type { KubernetesObject } from './object.ts';

export const isBuiltIn = ({ apiVersion }: KubernetesObject) =>
  /^([^./]*|(?!gateway\.|snapshot\.)[a-z.]+\.k8s\.io)(\/|$)/.test(apiVersion);
