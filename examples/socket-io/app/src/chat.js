/** @typedef {{ text: string, replica: string }} Answer */
/** @typedef {{ send(text: string): void, on(event: "message", listener: (answer: Answer) => void): void }} Socket */

// The page has loaded the client of Socket.IO, which starts with long polling and then upgrades to a websocket.
/** @type {Socket} */
const socket = Reflect.get(window, "io")();
const form = document.forms[0];
const input = /** @type {HTMLInputElement} */ (form.elements[0]);

form.addEventListener("submit", (event) => {
  event.preventDefault();
  socket.send(input.value);
  form.reset();
});

socket.on("message", ({ text, replica }) => {
  const item = document.createElement("li");
  item.textContent = `${replica}: ${text}`;
  document.querySelector("ul")?.append(item);
});
