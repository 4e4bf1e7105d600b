/** The search and paging controls of a long list. */
export interface ListView {
  query: string;
  hasOnlyWarnings: boolean;
  page: number;
  pageCount: number;
  labels: Record<'query' | 'onlyWarnings' | 'previous' | 'next' | 'range', string>;
}

export interface ListMessage {
  kind: 'list';
  query: string;
  hasOnlyWarnings: boolean;
  page: number;
}
