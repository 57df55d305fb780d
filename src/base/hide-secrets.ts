/**
 * Redacts secrets. Logs, errors, warnings and reports pass through it on output, so code that
 * builds a message need not know what it quotes.
 */

/** Stands in place of a secret. */
export const HIDDEN = "***";

const URL_LOGIN = /:\/\/[^\s/"]+@/gu;
const WEB_URL = /https?:\/\/[^\s"\\]+/giu;
/** What ends a sentence or a quotation after a secret. */
const CLOSING = /[':;,.)]{0,3}$/u;
/** A setting or an option, as in `-Dssl.keyStore.password=…` or `--password=…`. */
const ASSIGNMENT =
  /((?:\.|--)[\w-]{0,20}(?:password|secret|superDigest|operatorDigest)=|--auth=)([^\s"\\]+)/giu;
const WEB_TOKEN = /(?<![\w-])eyJ[\w-]+\.eyJ[\w-]+\.[\w-]*/gu;

/** Redacts URL credentials and queries, the values of secret settings, and JWTs. */
export function hideSecrets(text: string): string {
  return text
    .replace(URL_LOGIN, `://${HIDDEN}@`)
    .replace(WEB_URL, (url) => {
      const end = url.indexOf("?") + 1;
      return end === 0 || end === url.length ? url : url.slice(0, end) + hidden(url.slice(end));
    })
    .replace(ASSIGNMENT, (_, name: string, value: string) => name + hidden(value))
    .replace(WEB_TOKEN, HIDDEN);
}

function hidden(secret: string): string {
  return HIDDEN + (CLOSING.exec(secret)?.[0] ?? "");
}
