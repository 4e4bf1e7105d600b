import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import { env, Uri, ViewColumn, window, type Disposable, type Webview } from 'vscode';
import { isObject } from '../../engine/helpers';
import { sanitizeLine } from './sanitize';

/** Name of a page. Its script is bundled from `src/webview/<name>`, and its styles are `media/webview/<name>.css`. */
type PageName = 'backupHistory' | 'recoveryMap' | 'restoreReview';

interface WebviewOptions<View> {
  page: PageName;
  title: string;
  /** Returns what the page shows. Its text must be translated and sanitized. */
  buildView: () => View;
  /** Receives the page's messages, which it must validate. */
  onMessage: (message: unknown) => void;
  /** Receives the tab's state whenever it is shown, hidden or activated. A new tab is visible and active. */
  onViewState?: (state: { visible: boolean; active: boolean }) => void;
  onClose: () => void;
}

export interface WebviewHandle extends Disposable {
  /** Sends the current view to the page. */
  render(): void;
  /** Shows the tab and focuses it. */
  reveal(): void;
  setTitle(title: string): void;
}

/** The extension's folder. This code runs from a bundle in its `dist` folder. */
const extensionUri = Uri.file(dirname(__dirname));

/** Opens a page in an editor tab. The extension owns the state, and the page only renders it. */
export function openWebviewPanel<View>(options: WebviewOptions<View>): WebviewHandle {
  const { page, title, buildView, onMessage, onViewState, onClose } = options;
  const scripts = Uri.joinPath(extensionUri, 'dist');
  const styles = Uri.joinPath(extensionUri, 'media', 'webview');
  const panel = window.createWebviewPanel(`jetstream.${page}`, sanitizeLine(title), ViewColumn.Active, {
    enableScripts: true,
    enableForms: false,
    localResourceRoots: [scripts, styles],
    // Keep the scroll position and the focus while the user reads another tab.
    retainContextWhenHidden: true,
  });
  const { webview } = panel;
  let isOpen = true;
  const render = () => void (isOpen && webview.postMessage(buildView()));
  const listener = webview.onDidReceiveMessage((message: unknown) => {
    if (isObject(message) && message['kind'] === 'ready') render();
    else onMessage(message);
  });
  const stateListener = onViewState && panel.onDidChangeViewState(() => onViewState(panel));
  panel.onDidDispose(() => {
    isOpen = false;
    stateListener?.dispose();
    listener.dispose();
    onClose();
  });
  const styleSheets = ['base', page].map((name) => Uri.joinPath(styles, `${name}.css`));
  webview.html = buildHtml(webview, Uri.joinPath(scripts, `${page}.js`), styleSheets);
  return {
    render,
    reveal: () => panel.reveal(),
    setTitle: (text) => void (isOpen && (panel.title = sanitizeLine(text))),
    dispose: () => void panel.dispose(),
  };
}

// Not translated: the page is empty until its script renders a view.
function buildHtml(webview: Webview, script: Uri, styleSheets: readonly Uri[]): string {
  const nonce = randomBytes(16).toString('base64');
  const urlOf = (file: Uri) => webview.asWebviewUri(file).toString();
  // Requiring Trusted Types without defining a policy makes every assignment of HTML text throw.
  const policy =
    `default-src 'none'; base-uri 'none'; form-action 'none'; style-src ${webview.cspSource}; ` +
    `script-src 'nonce-${nonce}'; require-trusted-types-for 'script'; trusted-types 'none'`;
  return `<!DOCTYPE html>
<html lang="${env.language}">
<head>
<meta charset="UTF-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
${styleSheets.map((file) => `<link rel="stylesheet" href="${urlOf(file)}">`).join('\n')}
</head>
<body><script nonce="${nonce}" src="${urlOf(script)}"></script></body>
</html>`;
}
