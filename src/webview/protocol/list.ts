/** The search and paging controls of a long list. */
export interface ListView {
  query: string;
  hasOnlyWarnings: boolean;
  /** The checkbox for streams that differ from their backup. Undefined if the list has none. */
  onlyDifferences?: { label: string; isChecked: boolean } | undefined;
  page: number;
  pageCount: number;
  labels: Record<'query' | 'onlyWarnings' | 'previous' | 'next' | 'range', string>;
}

export interface ListMessage {
  kind: 'list';
  query: string;
  hasOnlyWarnings: boolean;
  hasOnlyDifferences?: boolean;
  page: number;
}
