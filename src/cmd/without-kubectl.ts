// What `up` and `doctor` say if kubectl is missing.

export const KUBECTL_MISSING_HINT = [
  'kubectl was not found in the PATH. To install it, see https://kubernetes.io/docs/tasks/tools/',
  'These work without it: `ordinal apply`, get, logs, exec, scale, delete, `ordinal learn`, why, plan, lint, audit, backup, and most of `ordinal ui`.',
];
