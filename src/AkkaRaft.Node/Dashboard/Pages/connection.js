// Receives the dashboard's events, and notices when they stop.

const silentAfter = 3000;
const retryAfter = 1000;

/**
 * @param {(event: string, data: object) => void} onEvent gets each event, after an event 'connected' for each new connection.
 * @param {() => void} onLost is called when what the page shows is no longer current.
 */
export function connect(onEvent, onLost) {
  const socket = new WebSocket(`ws://${location.host}/events`);
  let silence;

  // The dashboard sends several events a second. Without them, its process is suspended or hangs.
  function expectMore() {
    clearTimeout(silence);
    silence = setTimeout(lose, silentAfter);
  }

  function lose() {
    clearTimeout(silence);
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
    onLost();
    reconnect(onEvent, onLost);
  }

  socket.onopen = () => {
    expectMore();
    onEvent('connected', {});
  };
  socket.onmessage = message => {
    expectMore();
    const { event, data } = JSON.parse(message.data);
    onEvent(event, data);
  };
  socket.onclose = lose;
}

/** A WebSocket does not say why it is refused, so this asks for the page first. */
function reconnect(onEvent, onLost) {
  const again = () => reconnect(onEvent, onLost);

  // After a refusal, a reload clears the page and shows why.
  const proceed = answer => (answer.ok ? connect(onEvent, onLost) : location.reload());
  setTimeout(() => fetch('.').then(proceed, again), retryAfter);
}
