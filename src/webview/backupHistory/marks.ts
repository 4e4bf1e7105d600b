import type { Mark } from '../protocol/backupHistory';

type MarkName = Mark | 'absent' | 'pause';

const circle = 'M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 0 0 0-13Z';
const diamond = 'M8 .5L15.5 8L8 15.5L.5 8Z';
const check = 'M5.2 8.2l2 2l3.6-4';
const cross = 'M5.8 5.8l4.4 4.4m0-4.4l-4.4 4.4';
const question = 'M6.3 6.5a1.7 1.7 0 1 1 2.5 1.5q-.8.4-.8 1M8 11v.1';
const undo = 'M2.3 9.5a5.9 5.9 0 1 0 .5-4.3M2.2 1.8v3.8H6';
const drop = 'M3 2.5h5v10M4.5 9.5L8 13l3.5-3.5';

/** The paths of each symbol: a filled shape and the lines on it. Without a shape, the lines have the symbol's color. */
const paths: Readonly<Record<MarkName, [shape: string, lines: string]>> = {
  good: [circle, check],
  afterLoss: [circle, 'M8 4.8v6M5.5 8.5L8 11l2.5-2.5'],
  incomplete: ['M8 1l7.5 13.5H.5Z', 'M8 6v4M8 12.2v.1'],
  unverified: ['', circle + question],
  failed: ['', 'M3.5 3.5l9 9m0-9l-9 9'],
  damaged: ['M2 2h12v12H2Z', 'M9.5 2L6.5 7l3 2l-3 5'],
  safety: ['M8 1l6 2v5q0 4.5-6 7q-6-2.5-6-7V3Z', ''],
  reset: ['', drop],
  acceptedReset: ['', `${drop}M11 4.5l1.5 1.5l2.5-3.5`],
  repairedReset: ['', 'M1.5 3.5h3v9.5H11V3M7.8 6L11 2.8L14.2 6'],
  mismatch: ['', 'M2.5 6h11M2.5 10h11M10.5 2.5l-5 11'],
  restore: ['', undo],
  restoreElsewhere: ['', 'M6 3H2.5v10.5H13V10M7 9l7-7M9.5 2H14v4.5'],
  restoreFailed: ['', `${undo}M6.5 6.5l3 3m0-3l-3 3`],
  drillPassed: [diamond, check],
  drillFailed: [diamond, cross],
  drillInconclusive: [diamond, question],
  absent: ['', 'M4 14h.1M8 14h.1M12 14h.1'],
  pause: ['', 'M8 1v2M8 7v2M8 13v2'],
};

/** Creates the symbol of a state. It is hidden from screen readers, so the state must also be given as text. */
export function createMark(name: MarkName): SVGElement {
  const [shape, lines] = paths[name];
  const svg = svgElement('svg', { class: `mark ${name}`, viewBox: '0 0 16 16', 'aria-hidden': 'true' });
  if (shape !== '') svg.append(svgElement('path', { class: 'shape', d: shape }));
  svg.append(svgElement('path', { class: 'lines', d: lines }));
  return svg;
}

function svgElement(tag: string, attributes: Record<string, string>): SVGElement {
  const created = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) created.setAttribute(name, value);
  return created;
}
