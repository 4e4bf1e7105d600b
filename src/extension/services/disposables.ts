import type { Disposable } from 'vscode';

/** A collection that owns disposables. An item that is added after disposal is disposed immediately. */
export class Disposables implements Disposable {
  private readonly items: Disposable[] = [];
  private isDisposed = false;

  add<T extends Disposable>(item: T): T {
    if (this.isDisposed) item.dispose();
    else this.items.push(item);
    return item;
  }

  /** Disposes the items in reverse order, because later items may depend on earlier ones. */
  dispose(): void {
    this.isDisposed = true;
    for (const item of this.items.splice(0).reverse()) item.dispose();
  }
}
