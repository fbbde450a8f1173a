// The result of one probe run.

export interface ProbeOutcome {
  readonly success: boolean;
  /** The output of a failed run, as shown in the event. For a success, a warning if any. */
  readonly output: string;
}

/** Longer outputs are cut, as a kubelet does. */
export const OUTPUT_BYTES_MAX = 10 * 1024;

export function failedProbe(output: string): ProbeOutcome {
  return { success: false, output };
}

export const SUCCEEDED: ProbeOutcome = { success: true, output: '' };
