// How the reason of a failed `--run` command begins. Stored verifications are recognized by it.

export const COMMAND_FAILED = 'the command failed in';
