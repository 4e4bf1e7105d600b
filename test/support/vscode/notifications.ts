import { setTimeout as delay } from 'node:timers/promises';
import type { Locator, Page } from 'playwright-core';
import { waitTimeoutMs } from '../waitTimeout';

/**
 * Keyboard shortcut that `openVscode` binds to opening the notification center. Pressing it has no effect if the center
 * is already open.
 */
export const notificationCenterShortcut = 'Control+Alt+Shift+N';

/**
 * Delays in milliseconds before the notification center is opened. The first applies if no notification is visible, and
 * the second if only other notifications are visible.
 */
const delayIfNoneMs = 5_000;
const delayIfOthersMs = 30_000;

/**
 * Locates all visible notifications. VS Code shows each as a toast for ten seconds, and then only in the notification
 * center.
 */
export function shownNotifications(page: Page): Locator {
  return page.locator(':is(.notifications-toasts, .notifications-center) .notification-list-item');
}

/**
 * Waits for a notification that contains `text`. Opens the notification center in case the toast has already
 * disappeared.
 */
export async function findNotification(page: Page, text: string | RegExp): Promise<Locator> {
  const found = shownNotifications(page).filter({ hasText: text }).first();
  const startedAt = Date.now();
  let openAt = startedAt + delayIfNoneMs;
  while (Date.now() < startedAt + waitTimeoutMs) {
    if (await found.isVisible()) return found;
    const shouldOpenCenter = (await shownNotifications(page).count()) === 0 || Date.now() > startedAt + delayIfOthersMs;
    if (shouldOpenCenter && Date.now() > openAt) {
      await page.keyboard.press(notificationCenterShortcut);
      openAt = Date.now() + delayIfNoneMs;
    }
    await delay(50);
  }
  throw new Error(`there is no notification ${text}`);
}
