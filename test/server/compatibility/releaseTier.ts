import { releaseCommits } from '../../releases/releaseArchives';

/**
 * Returns the tag of a slow test of a fixture. The quick tier runs it only for the oldest and the
 * newest release, so that its duration does not grow with each release.
 */
export function tierOfRelease(commit: string): '@quick' | '@full' {
  return commit === releaseCommits[0] || commit === releaseCommits.at(-1) ? '@quick' : '@full';
}
