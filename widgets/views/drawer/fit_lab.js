// Fits a lab into its height, by trying arrangements until it does not scroll. A container query
// can't decide that: the height needed depends on the servers, the forks and a challenge's text.
// layout.css says what each word of `data-fit` does.

const STACKED = "";
const BESIDE = "beside";
const WITHOUT_ACTIONS = "beside without-actions";
const WITHOUT_SERVERS = "beside without-servers";

/**
 * The arrangements to try, with the roomiest first.
 * @param {string | undefined} panel The title of the drawer's open panel.
 */
function arrangementsFor(panel) {
  if (!panel) return [STACKED, BESIDE];
  // people deliver messages by hand to see what that does to the logs
  if (panel === "Messages") return [STACKED, BESIDE, WITHOUT_ACTIONS, WITHOUT_SERVERS];
  return [STACKED, BESIDE, WITHOUT_SERVERS];
}

/**
 * Gives the lab the first arrangement that fits, or else the last one.
 * @param {Element} lab @param {string | undefined} panel The title of the drawer's open panel.
 */
export function fitLab(lab, panel) {
  const { scrollTop } = lab;
  for (const arrangement of arrangementsFor(panel)) {
    lab.setAttribute("data-fit", arrangement);
    if (lab.scrollHeight <= lab.clientHeight) break;
  }
  lab.scrollTop = scrollTop; // a shorter arrangement may have reset it
}
