// The files of the page, and what is said when one of them does not arrive. Each is fetched as
// bytes, so it does not matter which media type the server gives it.

/** @typedef {"introduction" | "loader" | "runtime" | "wasm" | "library" | "packages" | "stdlib"} FileId */
/** @typedef {{ name: string, size: number }} SiteFile size: in bytes, without compression */

/** @type {Record<FileId, SiteFile>} */
// @ts-expect-error __init__.py defines it
export const FILES = BUILT_FILES;

/** Its message is a sentence for the visitor. */
export class LoadError extends Error {}

const TELL = "If that does not help, tell whoever runs this site.";

/** @param {SiteFile} file @param {string} what happened to it */
export const connectionError = ({ name }, what) =>
  new LoadError(
    `The download of ${name} ${what}, because of the connection or the server. Reload the page.`,
  );

/** @param {SiteFile} file */
export const damageError = ({ name }) =>
  new LoadError(`The file ${name} arrived incomplete or damaged. Reload the page. ${TELL}`);

/** @param {SiteFile} file @param {number} status */
export function checkStatus({ name }, status) {
  if (status === 200) return;
  const what =
    status === 404
      ? `The server does not have ${name} (status 404). The site may just have been updated.`
      : `The server did not deliver ${name} (status ${status}).`;
  throw new LoadError(`${what} Reload the page. ${TELL}`);
}

/** @param {SiteFile} file @param {Uint8Array} start its first bytes */
export function checkStart({ name }, start) {
  if (!/^\s*</.test(new TextDecoder().decode(start.subarray(0, 200)))) return;
  throw new LoadError(
    `A web page arrived instead of ${name}. Either the server does not have that file, or the ` +
      `network wants you to sign in. Reload the page. ${TELL}`,
  );
}

/**
 * Throws a LoadError.
 * @param {SiteFile} file @param {(bytes: number) => void} onProgress gets how many have arrived
 */
export async function download(file, onProgress) {
  if (location.protocol === "file:")
    throw new LoadError("This page was opened as a file, but it needs a web server.");
  // A reload alone would take a wrong answer from the cache again.
  const [visit] = /** @type {any[]} */ (performance.getEntriesByType("navigation"));
  const cache = visit?.type === "reload" ? "no-cache" : "default";
  const response = await fetch(file.name, { cache }).catch(() => {
    throw connectionError(file, "failed");
  });
  checkStatus(file, response.status);
  const reader = /** @type {ReadableStream<Uint8Array>} */ (response.body).getReader();
  const content = new Uint8Array(file.size);
  let size = 0;
  while (true) {
    const { done, value } = await reader.read().catch(() => {
      throw connectionError(file, "broke off");
    });
    if (done) break;
    if (size === 0) checkStart(file, value);
    if (size + value.length > file.size) throw damageError(file);
    content.set(value, size);
    size += value.length;
    onProgress(size);
  }
  if (size < file.size) throw damageError(file);
  return content;
}
