// The environment variables for Ordinal's additional envtest features, which a test suite cannot
// request with kube-apiserver flags.
import { DEFAULT_VERSION, EMULATED_VERSIONS } from '../../core/api/emulated-version.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { NODES_MAX } from '../host/lifecycle/up-options.ts';

export type EnvtestVariables = ReturnType<typeof readEnvtestVariables>;

/** Throws OrdinalError `ORD_ENVTEST` for an invalid value. */
export function readEnvtestVariables(env: NodeJS.ProcessEnv) {
  const oneOf = <Word extends string>(name: string, words: readonly Word[], usual: Word): Word => {
    const word = (env[name] || usual) as Word;
    if (words.includes(word)) return word;
    throw invalid(name, `one of ${words.join(', ')}`, word);
  };
  const nodes = nodeCount(env['ORDINAL_NODES'] || '0');
  return {
    nodes,
    // Pods need the scheduler and other controllers.
    controllers: env['ORDINAL_CONTROLLERS'] || (nodes > 0 ? '*' : ''),
    emulatedVersion: oneOf('ORDINAL_EMULATED_VERSION', EMULATED_VERSIONS, DEFAULT_VERSION),
    images: oneOf('ORDINAL_IMAGES', ['registry', 'host'], 'registry'),
    runtime: oneOf('ORDINAL_RUNTIME', ['auto', 'sandbox', 'process'], 'auto'),
    logLevel: oneOf('ORDINAL_LOG_LEVEL', ['debug', 'info', 'warn', 'error', 'silent'], 'warn'),
  };
}

function nodeCount(text: string): number {
  if (!/^\d+$/.test(text) || Number(text) > NODES_MAX) {
    throw invalid('ORDINAL_NODES', `a whole number from 0 to ${NODES_MAX}`, text);
  }
  if (Number(text) === 0 || process.platform === 'linux') return Number(text);
  throw new OrdinalError('ORD_ENVTEST', 'ORDINAL_NODES needs Linux', {
    action: 'unset it, or run the tests in a Linux container',
  });
}

function invalid(name: string, expected: string, value: string): OrdinalError {
  return new OrdinalError('ORD_ENVTEST', `${name} must be ${expected}, not "${value}"`);
}
