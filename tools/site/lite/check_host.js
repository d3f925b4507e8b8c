// Runs in JupyterLite's page, and says what the browser or the server lacks.

const NEEDED_TYPES = { "pyodide.mjs": "javascript", "pyodide.asm.wasm": "application/wasm" };

function say(sentence) {
  const notice = document.createElement("p");
  notice.role = "alert";
  notice.className = "rl-host-notice";
  notice.style.cssText = `position: fixed; z-index: 10000; inset: auto 0 0; margin: 0;
    padding: 10px; color: #1f2933; background: #fff3c4; font: 14px system-ui, sans-serif`;
  const close = document.createElement("button");
  close.textContent = "Close";
  close.onclick = () => notice.remove();
  notice.append(`${sentence} `, close);
  document.body.append(notice);
}

if (!navigator.serviceWorker) {
  const why = isSecureContext
    ? "this browser window allows no service worker (a private one may not)"
    : "a service worker needs an address with https";
  say(`Python can't read or write the files of the course here, because ${why}.`);
}

for (const [name, needed] of Object.entries(NEEDED_TYPES)) {
  const { ok, status, headers } = await fetch(`../pyodide/${name}`, { method: "HEAD" });
  const type = headers.get("Content-Type") ?? "";
  if (ok && type.includes(needed)) continue;
  const answer = ok ? `the media type "${type}", which browsers refuse` : `status ${status}`;
  say(`Python can't start: the server sends ${name} with ${answer}. Tell whoever runs this site.`);
  break;
}
