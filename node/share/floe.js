"use strict";
// floe opens shared links: it fetches a file from a gateway and decrypts it here. The key never leaves this script.
//
//	const file = await floe.open("http://localhost:31415/open/ID#KEY/holiday.jpg");
//	file.name, file.type, file.size
//	file.stream(0, file.size)    // a ReadableStream of any part
//	await file.blob()            // all of it
//
// Files whose readers a policy decides need keys.js, too.
//
// Files are in the format of age-encryption.org/v1: a header, 16 bytes of nonce, and chunks of 64 KiB, each encrypted
// by ChaCha20-Poly1305 (RFC 8439).
const floe = (() => {
	const chunkSize = 65536, tagSize = 16, sealedSize = chunkSize + tagSize, nonceSize = 16, headSize = 4096;
	const magic = "age-encryption.org/v1\n";
	const types = {
		apng: "image/apng", avif: "image/avif", bmp: "image/bmp", gif: "image/gif", ico: "image/x-icon", jpeg: "image/jpeg", jpg: "image/jpeg",
		png: "image/png", svg: "image/svg+xml", webp: "image/webp", m4v: "video/mp4", mkv: "video/x-matroska", mov: "video/quicktime",
		mp4: "video/mp4", ogv: "video/ogg", webm: "video/webm", aac: "audio/aac", flac: "audio/flac", m4a: "audio/mp4", mp3: "audio/mpeg",
		oga: "audio/ogg", ogg: "audio/ogg", opus: "audio/ogg", wav: "audio/wav", pdf: "application/pdf",
		c: "text/plain", css: "text/plain", csv: "text/plain", go: "text/plain", htm: "text/plain", html: "text/plain", ini: "text/plain",
		js: "text/plain", json: "text/plain", log: "text/plain", md: "text/plain", py: "text/plain", rs: "text/plain", sh: "text/plain",
		toml: "text/plain", ts: "text/plain", txt: "text/plain", xml: "text/plain", yaml: "text/plain", yml: "text/plain",
	};

	// Problem is an error for people: what is wrong, and what to do.
	class Problem extends Error {
		constructor(message, next) {
			super(message);
			this.next = next;
		}
	}

	// words returns bytes as little-endian numbers. It copies bytes that do not begin at a multiple of four.
	const words = (b) => new Uint32Array((b.byteOffset % 4 ? b.slice() : b).buffer, b.byteOffset % 4 ? 0 : b.byteOffset, b.length >> 2);

	// chacha20 returns the key stream of ChaCha20 from block number counter on, XORed with data.
	function chacha20(key, nonce, counter, data) {
		const size = data.length + 63 & ~63, out = new Uint32Array(size / 4), k = words(key), n = words(nonce);
		new Uint8Array(out.buffer).set(data);
		const k0 = k[0], k1 = k[1], k2 = k[2], k3 = k[3], k4 = k[4], k5 = k[5], k6 = k[6], k7 = k[7], n0 = n[0], n1 = n[1], n2 = n[2];
		for (let at = 0; at < out.length; at += 16, counter++) {
			let a = 0x61707865, b = 0x3320646e, c = 0x79622d32, d = 0x6b206574, e = k0, f = k1, g = k2, h = k3;
			let i = k4, j = k5, l = k6, m = k7, o = counter | 0, p = n0, q = n1, r = n2;
			for (let round = 0; round < 10; round++) {
				a = a + e | 0; o ^= a; o = o << 16 | o >>> 16; i = i + o | 0; e ^= i; e = e << 12 | e >>> 20;
				b = b + f | 0; p ^= b; p = p << 16 | p >>> 16; j = j + p | 0; f ^= j; f = f << 12 | f >>> 20;
				c = c + g | 0; q ^= c; q = q << 16 | q >>> 16; l = l + q | 0; g ^= l; g = g << 12 | g >>> 20;
				d = d + h | 0; r ^= d; r = r << 16 | r >>> 16; m = m + r | 0; h ^= m; h = h << 12 | h >>> 20;
				a = a + e | 0; o ^= a; o = o << 8 | o >>> 24; i = i + o | 0; e ^= i; e = e << 7 | e >>> 25;
				b = b + f | 0; p ^= b; p = p << 8 | p >>> 24; j = j + p | 0; f ^= j; f = f << 7 | f >>> 25;
				c = c + g | 0; q ^= c; q = q << 8 | q >>> 24; l = l + q | 0; g ^= l; g = g << 7 | g >>> 25;
				d = d + h | 0; r ^= d; r = r << 8 | r >>> 24; m = m + r | 0; h ^= m; h = h << 7 | h >>> 25;
				a = a + f | 0; r ^= a; r = r << 16 | r >>> 16; l = l + r | 0; f ^= l; f = f << 12 | f >>> 20;
				b = b + g | 0; o ^= b; o = o << 16 | o >>> 16; m = m + o | 0; g ^= m; g = g << 12 | g >>> 20;
				c = c + h | 0; p ^= c; p = p << 16 | p >>> 16; i = i + p | 0; h ^= i; h = h << 12 | h >>> 20;
				d = d + e | 0; q ^= d; q = q << 16 | q >>> 16; j = j + q | 0; e ^= j; e = e << 12 | e >>> 20;
				a = a + f | 0; r ^= a; r = r << 8 | r >>> 24; l = l + r | 0; f ^= l; f = f << 7 | f >>> 25;
				b = b + g | 0; o ^= b; o = o << 8 | o >>> 24; m = m + o | 0; g ^= m; g = g << 7 | g >>> 25;
				c = c + h | 0; p ^= c; p = p << 8 | p >>> 24; i = i + p | 0; h ^= i; h = h << 7 | h >>> 25;
				d = d + e | 0; q ^= d; q = q << 8 | q >>> 24; j = j + q | 0; e ^= j; e = e << 7 | e >>> 25;
			}
			out[at] ^= a + 0x61707865; out[at + 1] ^= b + 0x3320646e; out[at + 2] ^= c + 0x79622d32; out[at + 3] ^= d + 0x6b206574;
			out[at + 4] ^= e + k0; out[at + 5] ^= f + k1; out[at + 6] ^= g + k2; out[at + 7] ^= h + k3;
			out[at + 8] ^= i + k4; out[at + 9] ^= j + k5; out[at + 10] ^= l + k6; out[at + 11] ^= m + k7;
			out[at + 12] ^= o + counter; out[at + 13] ^= p + n0; out[at + 14] ^= q + n1; out[at + 15] ^= r + n2;
		}
		return new Uint8Array(out.buffer, 0, data.length);
	}

	// Poly1305 sums up messages in parts of whole blocks of 16 bytes. Numbers are in six limbs of 22 bits, whose products
	// fit into the 53 bits of a double. 2^132 is 20 modulo 2^130-5.
	class Poly1305 {
		constructor(key) {
			const k = words(key);
			this.r = this.split(k[0] & 0x0fffffff, k[1] & 0x0ffffffc, k[2] & 0x0ffffffc, k[3] & 0x0ffffffc);
			this.pad = this.join(this.split(k[4], k[5], k[6], k[7]));
			this.h = [0, 0, 0, 0, 0, 0];
		}

		split(a, b, c, d) {
			const mask = 0x3fffff;
			return [a & mask, (a >>> 22 | b << 10) & mask, (b >>> 12 | c << 20) & mask, c >>> 2 & mask, (c >>> 24 | d << 8) & mask, d >>> 14];
		}

		join(limbs) { return limbs.reduce((sum, limb, i) => sum + (BigInt(limb) << BigInt(22 * i)), 0n); }

		// update adds a message, filled up with zeros to a whole block.
		update(b) {
			if (b.length % 16) {
				const whole = new Uint8Array(b.length + 15 & ~15);
				whole.set(b);
				b = whole;
			}
			const w = words(b), mask = 0x3fffff, limb = 4194304, part = 1 / limb, [r0, r1, r2, r3, r4, r5] = this.r;
			const s1 = 20 * r1, s2 = 20 * r2, s3 = 20 * r3, s4 = 20 * r4, s5 = 20 * r5;
			let [h0, h1, h2, h3, h4, h5] = this.h;
			for (let i = 0; i < w.length; i += 4) {
				const a = w[i], b = w[i + 1], c = w[i + 2], d = w[i + 3];
				h0 += a & mask;
				h1 += (a >>> 22 | b << 10) & mask;
				h2 += (b >>> 12 | c << 20) & mask;
				h3 += c >>> 2 & mask;
				h4 += (c >>> 24 | d << 8) & mask;
				h5 += (d >>> 14) + 262144;
				const d0 = h0 * r0 + h1 * s5 + h2 * s4 + h3 * s3 + h4 * s2 + h5 * s1;
				let d1 = h0 * r1 + h1 * r0 + h2 * s5 + h3 * s4 + h4 * s3 + h5 * s2;
				let d2 = h0 * r2 + h1 * r1 + h2 * r0 + h3 * s5 + h4 * s4 + h5 * s3;
				let d3 = h0 * r3 + h1 * r2 + h2 * r1 + h3 * r0 + h4 * s5 + h5 * s4;
				let d4 = h0 * r4 + h1 * r3 + h2 * r2 + h3 * r1 + h4 * r0 + h5 * s5;
				let d5 = h0 * r5 + h1 * r4 + h2 * r3 + h3 * r2 + h4 * r1 + h5 * r0;
				let carry = Math.floor(d0 * part);
				h0 = d0 - carry * limb; d1 += carry; carry = Math.floor(d1 * part);
				h1 = d1 - carry * limb; d2 += carry; carry = Math.floor(d2 * part);
				h2 = d2 - carry * limb; d3 += carry; carry = Math.floor(d3 * part);
				h3 = d3 - carry * limb; d4 += carry; carry = Math.floor(d4 * part);
				h4 = d4 - carry * limb; d5 += carry; carry = Math.floor(d5 * part);
				h5 = d5 - carry * limb; h0 += 20 * carry; carry = Math.floor(h0 * part);
				h0 -= carry * limb; h1 += carry;
			}
			this.h = [h0, h1, h2, h3, h4, h5];
		}

		// tag returns the sum.
		tag() {
			let sum = this.join(this.h) % ((1n << 130n) - 5n) + this.pad;
			return Uint8Array.from({ length: tagSize }, () => {
				const byte = Number(sum & 255n);
				sum >>= 8n;
				return byte;
			});
		}
	}

	const same = (a, b) => a.length === b.length && a.every((x, i) => x === b[i]);

	// decrypt opens a message of ChaCha20-Poly1305. It returns null if the key is wrong or the message was changed.
	function decrypt(key, nonce, sealed, more = new Uint8Array()) {
		if (sealed.length < tagSize) return null;
		const text = sealed.subarray(0, sealed.length - tagSize), sizes = new Uint32Array([more.length, 0, text.length, 0]);
		const sum = new Poly1305(chacha20(key, nonce, 0, new Uint8Array(32)));
		sum.update(more);
		sum.update(text);
		sum.update(new Uint8Array(sizes.buffer));
		return same(sum.tag(), sealed.subarray(text.length)) ? chacha20(key, nonce, 1, text) : null;
	}

	// sha256Table has the first 32 bits of the fractions of the square roots of 8 primes and the cube roots of 64.
	const sha256Table = (() => {
		const primes = [];
		for (let n = 2; primes.length < 64; n++) if (primes.every((p) => n % p)) primes.push(n);
		const fraction = (x) => (x - Math.floor(x)) * 4294967296 | 0;
		return { start: primes.slice(0, 8).map((p) => fraction(Math.sqrt(p))), rounds: primes.map((p) => fraction(Math.cbrt(p))) };
	})();

	// sha256 is here because browsers offer theirs only to pages from https and from this machine.
	function sha256(message) {
		const padded = new DataView(new ArrayBuffer(message.length + 72 & ~63)), w = new Int32Array(64), h = sha256Table.start.slice();
		new Uint8Array(padded.buffer).set(message);
		padded.setUint8(message.length, 128);
		padded.setUint32(padded.byteLength - 4, message.length * 8);
		const turn = (x, n) => x >>> n | x << 32 - n;
		for (let at = 0; at < padded.byteLength; at += 64) {
			let [a, b, c, d, e, f, g, k] = h;
			for (let i = 0; i < 64; i++) {
				if (i < 16) {
					w[i] = padded.getInt32(at + 4 * i);
				} else {
					const x = w[i - 15], y = w[i - 2];
					w[i] = w[i - 16] + (turn(x, 7) ^ turn(x, 18) ^ x >>> 3) + w[i - 7] + (turn(y, 17) ^ turn(y, 19) ^ y >>> 10);
				}
				const t = k + (turn(e, 6) ^ turn(e, 11) ^ turn(e, 25)) + (e & f ^ ~e & g) + sha256Table.rounds[i] + w[i];
				k = g; g = f; f = e; e = d + t | 0;
				const u = t + (turn(a, 2) ^ turn(a, 13) ^ turn(a, 22)) + (a & b ^ a & c ^ b & c) | 0;
				d = c; c = b; b = a; a = u;
			}
			[a, b, c, d, e, f, g, k].forEach((x, i) => h[i] = h[i] + x | 0);
		}
		const out = new DataView(new ArrayBuffer(32));
		h.forEach((x, i) => out.setInt32(4 * i, x));
		return new Uint8Array(out.buffer);
	}

	const join = (...parts) => {
		const out = new Uint8Array(parts.reduce((n, p) => n + p.length, 0));
		parts.reduce((at, p) => (out.set(p, at), at + p.length), 0);
		return out;
	};
	const bytes = (text) => new TextEncoder().encode(text);

	function hmac(key, message) {
		const pad = (x) => Uint8Array.from({ length: 64 }, (_, i) => (key[i] || 0) ^ x);
		return sha256(join(pad(0x5c), sha256(join(pad(0x36), message))));
	}

	// hkdf returns 32 bytes that follow from a secret (RFC 5869).
	const hkdf = (secret, salt, info) => hmac(hmac(salt, secret), join(typeof info === "string" ? bytes(info) : info, [1]));

	// fromBase64 reads base64 of both alphabets. It returns null for another text.
	function fromBase64(text) {
		try {
			return Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));
		} catch {
			return null;
		}
	}

	// parseHead reads the header of an age file. It returns null if the file is not encrypted.
	function parseHead(head) {
		const text = Array.from(head, (b) => String.fromCharCode(b)).join("");
		if (!text.startsWith(magic)) return null;
		const end = text.indexOf("\n--- "), line = text.indexOf("\n", end + 4), start = line + 1 + nonceSize, sumText = text.slice(end + 5, line);
		if (end < 0 || line < 0 || start > head.length || !/^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]$/.test(sumText)) throw damaged();
		const sum = fromBase64(sumText);
		return { stanzas: text.slice(0, end).split("\n-> ").slice(1), signed: head.subarray(0, end + 4), sum, nonce: head.subarray(line + 1, start), start };
	}

	const damaged = () => new Problem("The file is damaged.", "Ask for a new link.");
	const changed = () => new Problem("The file was changed on its way here.", "Open the link with another gateway.");

	// findLocks returns the parts of a header that only the readers of a policy can open. The comment of package
	// access/envelope describes them.
	function findLocks(header) {
		return header.stanzas.filter((stanza) => stanza.startsWith("floe-policy-1 ")).map((stanza) => {
			const [line, ...body] = stanza.split("\n"), [network, policy, resource, key] = line.split(" ").slice(1).map(fromBase64);
			const lock = { network, policy, resource, key, body: fromBase64(body.join("")) };
			if (!Object.values(lock).every((part) => part?.length) || policy.length !== 32 || lock.body.length !== 192) throw damaged();
			return lock;
		});
	}

	const toHex = (b) => Array.from(b, (x) => x.toString(16).padStart(2, "0")).join("");

	// findKey returns the key of a file: the one in the link, or the one that the nodes give to a reader.
	async function findKey(header, key, gateway, reader) {
		const locks = key ? [] : findLocks(header);
		if (!key && !locks.length) throw new Problem("The link is incomplete: its end, from # on, has the key.", "Ask for the whole link, or copy it again.");
		if (locks.length && !api.unlock) {
			throw Object.assign(new Problem("A policy decides who can open this file.", "Load keys.js after floe.js."), { policy: `0x${toHex(locks[0].policy)}` });
		}
		if (locks.length) key = await api.unlock(locks, gateway, reader);
		if (key.length === 16 && same(hmac(hkdf(key, [], "header"), header.signed), header.sum)) return key;
		throw locks.length ? damaged() : new Problem("The key in the link does not open this file.", "Copy the link again: a letter may be missing at its end.");
	}

	// send sends a request to a gateway.
	async function send(url, options) {
		try {
			return await fetch(url, { credentials: "omit", referrerPolicy: "no-referrer", ...options });
		} catch (error) {
			if (options.signal?.aborted) throw error;
			throw new Problem("The gateway does not answer.", "Check the connection, or open the link with another gateway.");
		}
	}

	// explain returns the problem that a gateway's answer tells.
	async function explain(answer, next = "Ask for a new link.") {
		let reason = `The gateway answers with status ${answer.status}.`;
		try {
			reason = `The gateway says: ${(await answer.json()).error.message}.`;
		} catch { /* it is no answer of the API */ }
		return new Problem(reason, answer.status >= 500 || answer.status === 429 ? "Try again in a minute." : next);
	}

	// ask requests a range of a file from a gateway, such as "0-99", or "-100" for the last bytes.
	async function ask(url, range, signal) {
		const answer = await send(url, { headers: { Range: `bytes=${range}` }, signal });
		if (answer.ok) return answer;
		if (answer.status === 400) throw new Problem("This is no link to a shared file.", "Copy it again, from its beginning to its end.");
		if (answer.status === 404) throw new Problem("This file is no longer there: its time has ended, or it was deleted.", "Ask for a new link.");
		throw await explain(answer);
	}

	// A browser keeps few connections to a host. So a film that waits must not hold one: files come in pieces, each of
	// which is taken at once. Pieces grow from the first number of chunks to the last.
	const firstPiece = 8, largestPiece = 128, retries = 5;

	// SharedFile is a file behind a link.
	class SharedFile {
		constructor(fields) { Object.assign(this, fields); }

		// chunks yields the bytes from start to end. It fetches the next piece while the caller uses the last one.
		async *chunks(start, end, signal) {
			const wanted = start < end ? Math.ceil(end / chunkSize) : 0, until = Math.min(wanted, this.sealed?.last ?? wanted);
			const cut = (plain, i) => plain.subarray(Math.max(start - i * chunkSize, 0), end - i * chunkSize);
			const load = (from, count) => {
				const piece = { from, until: Math.min(from + count, until), bytes: null };
				if (from >= until) return null;
				piece.bytes = this.load(this.place(from), this.place(piece.until), signal);
				piece.bytes.catch(() => {}); // whoever awaits it sees the error
				return piece;
			};
			let count = firstPiece;
			for (let piece = load(Math.floor(start / chunkSize), count), next; piece; piece = next) {
				const bytes = await piece.bytes, offset = this.place(piece.from);
				next = load(piece.until, count = Math.min(2 * count, largestPiece));
				for (let i = piece.from; i < piece.until; i++) {
					const chunk = bytes.subarray(this.place(i) - offset, this.place(i + 1) - offset);
					yield cut(this.sealed ? this.openChunk(chunk, i, false) : chunk, i);
				}
			}
			if (until < wanted) yield cut(this.sealed.end.slice(), this.sealed.last); // a copy, which the caller may change
		}

		// openEnd decrypts the last chunk, which alone proves the size of the file. tail has the last bytes of the stored file,
		// or is null.
		async openEnd(tail) {
			const inside = this.stored - this.sealed.start, last = Math.max(Math.ceil(inside / sealedSize), 1) - 1, length = inside - last * sealedSize;
			if (length < tagSize || length === tagSize && last > 0) throw changed(); // only an empty file ends with an empty chunk
			const chunk = tail?.length >= length ? tail.subarray(-length) : await this.load(this.place(last), this.stored);
			Object.assign(this.sealed, { last, end: this.openChunk(chunk, last, true) });
			this.size = last * chunkSize + this.sealed.end.length;
		}

		// place returns where a chunk begins in the stored file.
		place(i) {
			return Math.min((this.sealed?.start ?? 0) + i * (this.sealed ? sealedSize : chunkSize), this.stored);
		}

		// load returns a part of the stored file. If the connection ends early, it asks again.
		async load(start, end, signal) {
			for (let tries = 0; tries < retries; tries++) {
				const answer = await ask(this.url, `${start}-${end - 1}`, signal);
				try {
					const bytes = new Uint8Array(await answer.arrayBuffer());
					if (bytes.length === end - start) return bytes;
				} catch (error) {
					if (signal?.aborted) throw error;
				}
			}
			throw new Problem("The connection breaks off again and again.", "Try again in a minute.");
		}

		openChunk(chunk, number, isLast) {
			const nonce = new Uint8Array(12);
			new DataView(nonce.buffer).setUint32(7, number);
			nonce[11] = isLast ? 1 : 0;
			const plain = decrypt(this.sealed.key, nonce, chunk);
			if (!plain) throw changed();
			return plain;
		}

		// stream returns the bytes from start to end as a stream.
		stream(start = 0, end = this.size) {
			const abort = new AbortController(), chunks = this.chunks(start, end, abort.signal);
			return new ReadableStream({
				async pull(out) {
					const next = await chunks.next();
					next.done ? out.close() : out.enqueue(next.value);
				},
				cancel() { abort.abort(); },
			});
		}

		// blob returns the whole file. Browsers keep large blobs on disk, so it makes one of each few parts.
		async blob(progress = () => {}) {
			const few = 256, blobs = [];
			let parts = [], done = 0;
			for await (const part of this.chunks(0, this.size)) {
				if (parts.push(part) === few) {
					blobs.push(new Blob(parts));
					parts = [];
				}
				progress(done += part.length);
			}
			return new Blob([...blobs, ...parts], { type: this.type });
		}
	}

	// parseLink reads GATEWAY/open/ID#KEY/NAME. A link that ends has its last day before the name: KEY/until-2027-01-31/NAME.
	function parseLink(link) {
		const url = new URL(link), [, base, id] = /^(.*)\/open\/([\w-]+)$/.exec(url.origin + url.pathname) ?? [];
		if (!id) throw new Problem("This is no link to a shared file.", "It looks like http://localhost:31415/open/ID#KEY/holiday.jpg.");
		const [key, ...rest] = url.hash.slice(1).split("/");
		const until = rest.length > 1 && /^until-(\d{4}-\d\d-\d\d)$/.exec(rest[0])?.[1];
		if (until) rest.shift();
		let name = rest.join("/");
		try {
			name = decodeURIComponent(name);
		} catch { /* as it is */ }
		const patch = id.length > 43 ? "by-quilt-patch-id/" : "";
		const isSealed = Boolean(key) || url.searchParams.has("policy");
		return { gateway: base, url: `${base}/v1/blobs/${patch}${id}`, key: key && (fromBase64(key) ?? []), isSealed, until, name: name || "file" };
	}

	// fetchTail returns as many of the last bytes of a file as its last chunk can have, or null.
	async function fetchTail(url) {
		try {
			return new Uint8Array(await (await ask(url, `-${sealedSize}`)).arrayBuffer());
		} catch {
			return null; // openEnd asks again, and says what is wrong
		}
	}

	// open looks a shared file up, and checks its key and its size. If a policy decides who reads the file, reader is the account that
	// asks for its key: {key, sign(text)}. Errors have a message and, in next, what to do.
	async function open(link, { reader } = {}) {
		const { gateway, url, key, isSealed, until, name } = parseLink(link);
		if (until && Date.now() >= Date.parse(until) + 86400000) throw new Problem(`This link ended on ${until}.`, "Ask for a new one.");
		const asked = ask(url, `0-${headSize - 1}`), tail = isSealed ? fetchTail(url) : null;
		const answer = await asked, head = new Uint8Array(await answer.arrayBuffer());
		const stored = Number(/\/(\d+)$/.exec(answer.headers.get("Content-Range"))?.[1] ?? head.length);
		const header = parseHead(head), type = types[name.split(".").pop().toLowerCase()] ?? "application/octet-stream";
		if (!header && isSealed) throw new Problem("The link is for an encrypted file, and the gateway has sent something else.", "Open the link with another gateway.");
		if (!header) return new SharedFile({ url, name, type, size: stored, stored, sealed: null });
		const sealed = { start: header.start, key: hkdf(await findKey(header, key, gateway, reader), header.nonce, "payload") };
		const file = new SharedFile({ url, name, type, stored, sealed });
		await file.openEnd(stored === head.length ? head : await tail);
		return file;
	}

	// restore returns a file from its fields, which another script has sent.
	const restore = (fields) => new SharedFile(fields);

	const api = { open, restore, Problem, decrypt, chacha20, sha256, tools: { join, bytes, same, toHex, hkdf, fromBase64, send, explain, damaged } };
	return api;
})();
