// Keeps one comment on a pull request up to date, through GitHub's REST API.

export interface CommentTarget {
  /** `https://api.github.com`. */
  readonly api: string;
  /** `OWNER/NAME`. */
  readonly repository: string;
  readonly number: number;
  readonly token: string;
  /** Distinguishes this step's comment from those of other steps. */
  readonly key: string;
}

interface Comment {
  readonly id: number;
  readonly body?: string;
  readonly user?: { readonly login: string; readonly type: string } | null;
}

/** GitHub takes 65,536 characters. */
const BODY_LENGTH_MAX = 60_000;
const PAGE_SIZE = 100;
/** GitHub closes a thread at 2,500 comments. */
const PAGES_MAX = 25;
const REQUEST_TIMEOUT_MS = 30_000;

export class GitHubError extends Error {
  override name = 'GitHubError';
  readonly status: number;

  constructor(status: number) {
    super(`GitHub answered with status ${status}`);
    this.status = status;
  }
}

async function request(target: CommentTarget, route: string, body?: object): Promise<unknown> {
  const [method = 'GET', path] = route.split(' ');
  const response = await fetch(`${target.api}${path}`, {
    method,
    headers: {
      accept: 'application/vnd.github+json',
      authorization: `Bearer ${target.token}`,
      'content-type': 'application/json',
      'user-agent': 'ordinal',
    },
    body: body ? JSON.stringify(body) : null,
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  });
  const text = await response.text();
  if (!response.ok) throw new GitHubError(response.status);
  return JSON.parse(text);
}

/**
 * Finds our earlier comment by its marker. Anybody can copy the marker, so the author must be a bot
 * or the owner of the token.
 */
async function findComment(target: CommentTarget, marker: string): Promise<Comment | undefined> {
  const list = `GET /repos/${target.repository}/issues/${target.number}/comments?per_page=${PAGE_SIZE}`;
  const marked: Comment[] = [];
  for (let page = 1; page <= PAGES_MAX; page++) {
    const comments = (await request(target, `${list}&page=${page}`)) as Comment[];
    marked.push(...comments.filter(({ body }) => body?.startsWith(marker)));
    if (comments.length < PAGE_SIZE) break;
  }
  const ofBot = marked.find(({ user }) => user?.type === 'Bot');
  if (ofBot || marked.length === 0) return ofBot;
  // This request is refused for a workflow's token, which belongs to no user.
  const self = (await request(target, 'GET /user').catch(() => undefined)) as Comment['user'];
  return self ? marked.find(({ user }) => user?.login === self.login) : undefined;
}

/** Without `creates`, only an existing comment is updated. */
export async function updateComment(
  target: CommentTarget,
  { text, creates }: { readonly text: string; readonly creates: boolean },
): Promise<void> {
  const marker = `<!-- ordinal lint ${target.key} -->`;
  const body = `${marker}\n${shortened(text)}`;
  const issues = `/repos/${target.repository}/issues`;
  const comment = await findComment(target, marker);
  if (comment && comment.body?.trim() !== body.trim()) {
    await request(target, `PATCH ${issues}/comments/${comment.id}`, { body });
  } else if (!comment && creates) {
    await request(target, `POST ${issues}/${target.number}/comments`, { body });
  }
}

/**
 * Truncates a text to GitHub's limit for comments, but keeps its last paragraph, which is the
 * summary.
 */
function shortened(text: string): string {
  if (text.length <= BODY_LENGTH_MAX) return text;
  const start = text.slice(0, text.lastIndexOf('\n\n', BODY_LENGTH_MAX) + 1);
  const summary = text.slice(text.lastIndexOf('\n\n')).slice(0, 1000);
  return `${start}\nThe rest is in the log of the job.${summary}`;
}
