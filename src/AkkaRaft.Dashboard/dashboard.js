// Reloads the page's content once a second. It pauses while the tab is hidden or text is selected. Content that is not current says so.
const interval = 1000;
const timeout = 10000;

// A host that waits for silent members needs a few seconds for the page.
const maxAge = 6000;
const connection = document.getElementById('connection');
let shownAt = Date.now();

// Returns why the content could not be renewed, or null if it was.
async function refresh() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(timeout), redirect: 'manual' });
  if (response.type === 'opaqueredirect' || response.status === 401 || response.status === 403) {
    return 'the host refuses access. Reload the page to log in';
  }

  if (!response.ok) {
    return `the host answers with status ${response.status}`;
  }

  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  if (!page.getElementById('connection')) {
    return 'the host answers with another page';
  }

  if (!getSelection().isCollapsed) {
    return 'it pauses while text is selected';
  }

  update(document.querySelector('main'), page.querySelector('main'));
  shownAt = Date.now();
  return null;
}

// Replaces only what has changed. Otherwise each command of a busy state machine would close a tooltip, and scroll a picture back.
function update(shown, latest) {
  if (shown.isEqualNode(latest)) {
    return;
  }

  const isContainer = shown.matches('main, section, .picture, .band');
  const hasSameAttributes = shown.cloneNode().isEqualNode(latest.cloneNode());
  if (!isContainer || !hasSameAttributes || shown.children.length !== latest.children.length) {
    shown.replaceWith(latest);
    return;
  }

  const children = [...latest.children];
  [...shown.children].forEach((child, index) => update(child, children[index]));
}

function showReason(reason) {
  const text = reason ? `This page is out of date: ${reason}. It shows the state of ${new Date(shownAt).toLocaleString()}.` : '';
  if (connection.textContent !== text) {
    connection.textContent = text;
  }

  document.body.classList.toggle('stale', text !== '');
}

// Notices a request that hangs, a tab that was hidden, and a computer that has slept.
function checkAge() {
  if (connection.textContent === '' && Date.now() - shownAt > maxAge) {
    showReason('it is waiting for the host');
  }
}

async function poll() {
  try {
    if (!document.hidden) {
      showReason(await refresh());
    }
  } catch (error) {
    showReason(`the host does not answer (${error.message})`);
  }

  setTimeout(poll, interval);
}

document.addEventListener('visibilitychange', checkAge);
setInterval(checkAge, interval);
setTimeout(poll, interval);
