// Reloads the page's content once a second. It pauses while the tab is hidden or text is selected.
const interval = 1000;
const patience = 10000;
const connection = document.getElementById('connection');

async function refresh() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(patience), redirect: 'error' });
  if (!response.ok) {
    throw new Error(`status ${response.status}`);
  }

  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  const shown = document.querySelector('main');
  const latest = page.querySelector('main');
  if (shown.innerHTML !== latest.innerHTML && getSelection().isCollapsed) {
    shown.replaceWith(latest);
  }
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
