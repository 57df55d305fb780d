/**
 * Watches a text file that others edit. It polls the file, which works on every file system. It
 * reads the file only after the changes have stopped, because editors write in several steps or
 * replace the file.
 */
import { unwatchFile, watchFile } from "node:fs";
import { readUserText } from "../../system/files/index.ts";

const POLL_MS = 250;
const DEBOUNCE_MS = 300;
const RETRY_MS = 2000;

/** A watch that lasts until it is closed. */
export interface FileWatch {
  close(): void;
}

/**
 * Calls `onText` whenever the text of `file` differs from `before`, or from the last call. The text
 * is null when the file does not exist or cannot be read. Such a read is retried.
 *
 * @param pollMs - milliseconds between two polls.
 */
export function watchText(
  file: string,
  before: string,
  onText: (text: string | null) => void,
  pollMs = POLL_MS,
): FileWatch {
  let last: string | null = before;
  let timer: NodeJS.Timeout | undefined;
  const poll = (): void => {
    const text = readText(file);
    if (text === null) timer = setTimeout(poll, RETRY_MS).unref();
    if (text === last) return;
    last = text;
    onText(text);
  };
  const onChange = (): void => {
    clearTimeout(timer);
    timer = setTimeout(poll, DEBOUNCE_MS);
  };
  watchFile(file, { interval: pollMs, persistent: false }, onChange);
  // Catch changes between the first reading and now.
  onChange();
  return {
    close: () => {
      clearTimeout(timer);
      unwatchFile(file, onChange);
    },
  };
}

function readText(file: string): string | null {
  try {
    return readUserText(file);
  } catch {
    return null;
  }
}
