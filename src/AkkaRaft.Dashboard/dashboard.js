// Reloads the page's content once a second. It pauses while the tab is hidden or text is selected.
const interval = 1000;
const timeout = 10000;
const connection = document.getElementById('connection');

async function refresh() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(timeout), redirect: 'error' });
  if (!response.ok) {
    throw new Error(`status ${response.status}`);
  }

  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  if (getSelection().isCollapsed) {
    update(document.querySelector('main'), page.querySelector('main'));
  }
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

async function poll() {
  try {
    if (!document.hidden) {
      await refresh();
      connection.textContent = '';
    }
  } catch (error) {
    connection.textContent = `This page is out of date: the host does not answer (${error.message}).`;
  }

  setTimeout(poll, interval);
}

setTimeout(poll, interval);
