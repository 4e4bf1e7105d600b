/** A sentence with a symbol for its severity. */
export interface Note {
  severity: 'info' | 'warning' | 'error';
  /** Name of the severity, for screen readers. */
  label: string;
  text: string;
}
