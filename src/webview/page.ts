/** The parts that every webview page shares. `src/extension/ui/webviewPanel.ts` is the other side. */

declare function acquireVsCodeApi(): { postMessage(message: unknown): void };

/**
 * Connects the page to the extension, which replies with the current view.
 *
 * @returns A function that sends a message to the extension.
 */
export function connect<View, Message>(render: (view: View) => void): (message: Message) => void {
  const vscode = acquireVsCodeApi();
  window.addEventListener('message', ({ data, origin }: MessageEvent<View>) => {
    // VS Code forwards the extension's messages from a frame with the page's own origin.
    if (origin === window.origin) render(data);
  });
  vscode.postMessage({ kind: 'ready' });
  return (message) => vscode.postMessage(message);
}

/** Creates an element. Strings become text nodes and are never parsed as HTML. */
export function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Record<string, string> = {},
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const created = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) created.setAttribute(name, value);
  created.append(...children);
  return created;
}

/** Sets an element's text only if it differs, so that a selection is kept and screen readers do not repeat it. */
export function setText(target: Element, text: string): void {
  if (target.textContent !== text) target.textContent = text;
}

/** A part of a page that is updated in place, so that it keeps the focus and the caret. */
export interface Component<View> {
  readonly root: HTMLElement;
  update(view: View): void;
}

/** Returns a function that keeps one component per item in `parent`, after any children that it already has. */
export function createList<View>(
  parent: HTMLElement,
  keyOf: (view: View) => string | number,
  create: (view: View) => Component<View>,
): (views: readonly View[]) => void {
  const offset = parent.children.length;
  let components = new Map<string | number, Component<View>>();
  return (views) => {
    const previous = components;
    components = new Map(views.map((view) => [keyOf(view), previous.get(keyOf(view)) ?? create(view)]));
    for (const [key, { root }] of previous) if (!components.has(key)) root.remove();
    for (const [index, view] of views.entries()) {
      const component = components.get(keyOf(view));
      if (component === undefined) continue;
      component.update(view);
      const occupant = parent.children.item(offset + index);
      if (occupant !== component.root) parent.insertBefore(component.root, occupant);
    }
  };
}
