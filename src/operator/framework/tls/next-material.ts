// Plans the rotation from the certificate that members serve to a new one. Changing the CA takes
// three steps: all members trust both CAs, all get the new certificate, and then the old CA is
// dropped. Pure.
import { expiryOf, pemBlocks, rootOf, type KeyMaterial } from './key-material.ts';

/**
 * Once the old certificate is this close to expiry, a rotation no longer waits for clients to trust
 * the new CA.
 */
const LAST_MOMENT_MS = 10 * 60_000;

export interface Rotation {
  readonly current: KeyMaterial;
  readonly wanted: KeyMaterial;
  /** All members have loaded `current`. */
  readonly isLoaded: boolean;
  /** Since when all members trust `current.ca`. */
  readonly trustedSinceMs: number | undefined;
  /** How long clients get to trust a new CA. */
  readonly overlapMs: number;
  readonly nowMs: number;
}

/**
 * Returns the material for the next step of a rotation. `switchesAtMs` is set while the rotation
 * waits only for clients to trust the new CA.
 */
export function nextMaterial(rotation: Rotation): { material: KeyMaterial; switchesAtMs?: number } {
  const { current, wanted, isLoaded, trustedSinceMs, overlapMs, nowMs } = rotation;
  const expiresMs = expiryOf(current);
  if (expiresMs <= nowMs) return { material: wanted };
  const ca = [...new Set(pemBlocks(current.ca + wanted.ca))].join('');
  if (wanted.certificate === current.certificate)
    return { material: isLoaded ? wanted : { ...current, ca } };

  const hasSameRoot = rootOf({ ca: rootOf(current), certificate: wanted.certificate }) !== '';
  if (hasSameRoot && isLoaded) return { material: wanted };
  if (hasSameRoot) return { material: { ...wanted, ca } };
  if (ca !== current.ca || trustedSinceMs === undefined) return { material: { ...current, ca } };
  const switchesAtMs = Math.min(trustedSinceMs + overlapMs, expiresMs - LAST_MOMENT_MS);
  return nowMs < switchesAtMs
    ? { material: current, switchesAtMs }
    : { material: { ...wanted, ca } };
}
