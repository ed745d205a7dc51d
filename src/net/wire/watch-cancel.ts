/**
 * On a session, a watch request with this token cancels the watch with that id. It is not a valid
 * resume token, so nodes of earlier releases reject the request and change nothing.
 */
export const CANCEL_TOKEN: Uint8Array = Uint8Array.of(0)
