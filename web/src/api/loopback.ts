/** Whether an address with this host name works only on the computer that opens it. */
export const isLoopback = (host: string) => /^(127(\.\d+){3}|\[::1\]|0\.0\.0\.0|(.*\.)?localhost)$/.test(host);
