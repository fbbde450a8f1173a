// Programs that share most of their code, in one bundle: run-program.ts runs them.
import type { ProgramHost } from '../host/run-program.ts';

export const programs = {
  ordinal: async (host: ProgramHost) => (await import('./main.ts')).main(host),
  'inner-server': async (host: ProgramHost) =>
    (await import('../host/lifecycle/inner-server.ts')).main(host),
  'envtest-api-server': async (host: ProgramHost) =>
    (await import('../envtest/api-server-program.ts')).main(host),
  'image-program': () => import('../host/image/image-program.ts'),
};
