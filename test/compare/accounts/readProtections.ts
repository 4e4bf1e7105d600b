import { RetentionPolicy, type StreamConfig } from 'nats';
import type { AccountSite } from './accountSite';
import type { Protection } from './judgeAccount';
import { describeShape, type StreamShape } from './streamShapes';

/** The warnings, in the wording of any release, that a stream can lose new messages. */
const lossWarnings = [
  /can lose (the|their) first messages/,
  /can skip all messages/,
  /\boffline\b.* before it leads/,
  // Every replace of a follower has this sentence, even if the follower is protected.
  /Stop the applications that use \S+ first, because (?!a mirror or sourcing stream)/,
];

/** Returns the protection of each uploaded stream. It is read from the requests and the output, which every release has. */
export function readProtections(
  shapes: readonly StreamShape[],
  { uploads, transcript }: Pick<AccountSite, 'uploads' | 'transcript'>,
): Map<string, Protection> {
  // A plan indents the warnings of a stream below a line with its name, which they need not repeat.
  const warnings = transcript
    .flatMap((text) => text.split(/\n(?! {4})/))
    .flatMap((paragraph) => {
      const owner = /^ {2}\w+ (\w+)/.exec(paragraph)?.[1];
      const lines = paragraph.split('\n').filter((line) => lossWarnings.some((warning) => warning.test(line)));
      return lines.map((line) => owner ?? line);
    });
  const protectionOf = ({ name, role, retention }: StreamShape, uploaded: Partial<StreamConfig>): Protection => ({
    isClosed: role === 'stream' && uploaded.subjects?.includes(`${name}.*`) === false,
    hasTemporaryRetention: retention !== RetentionPolicy.Limits && uploaded.retention === RetentionPolicy.Limits,
    isWarned: warnings.some((line) => new RegExp(`\\b${name}\\b`).test(line)),
  });
  return new Map(
    shapes.flatMap((shape) => {
      const uploaded = uploads.get(shape.name);
      return uploaded === undefined ? [] : [[describeShape(shape), protectionOf(shape, uploaded)] as const];
    }),
  );
}
