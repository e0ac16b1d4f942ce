"use strict";
// This script lets floe.open open files whose readers a policy decides. Load it after floe.js.
//
//	const file = await floe.open("http://localhost:31415/open/ID?policy=POLICY#/film.mp4", { reader });
//
// reader is the account that asks: {key, sign(text)}, with its public key and a function that signs "floe/text/1", a
// newline and the text. Without one, a new account asks, which opens what everybody may read. The gateway forwards the
// question to the nodes. It learns neither a key of the account nor that of the file.
//
// Some policies want that the reader first announces on the ledger what it opens, and pays for that. Then reader also needs
// signTransaction(bytes), which signs "floe/transaction/1" and the bytes. It costs at most reader.limit FROST, or 0.01 WAL.
//
// The packages access/request, access/ibe and access/envelope describe the formats.
(() => {
	const { bls12_381: bls, ed25519 } = nobleCurves, { Problem, sha256, decrypt } = floe;
	const { join, bytes, same, toHex, hkdf, fromBase64, send, explain, damaged } = floe.tools;
	const G1 = bls.G1.Point, G2 = bls.G2.Point, order = bls.fields.Fr.ORDER;
	const permitLife = 600000; // ms
	const frostPerWAL = 1e9, paymentLimit = 1e7; // FROST, for an announcement: about a hundred times what it costs

	const toNumber = (b) => BigInt(`0x${toHex(b)}`);
	const toBase64 = (b) => btoa(Array.from(b, (x) => String.fromCharCode(x)).join(""));
	const randomBytes = (n) => crypto.getRandomValues(new Uint8Array(n));
	const sized = (b) => join([b.length], b); // for less than 128 bytes
	const u64 = (n) => new Uint8Array(new BigUint64Array([BigInt(n)]).buffer); // little endian, as all machines with browsers are

	// newReader returns the account that has a secret of 32 bytes.
	function newReader(secret = randomBytes(32)) {
		const key = ed25519.getPublicKey(secret);
		return {
			secret, key, address: formatAddress(key), sign: (text) => ed25519.sign(bytes(`floe/text/1\n${text}`), secret),
			signTransaction: (tx) => ed25519.sign(join(bytes("floe/transaction/1"), tx), secret),
		};
	}

	// formatAddress returns the address of an account in bech32 (BIP 173).
	function formatAddress(key) {
		const number = toNumber(sha256(join(bytes("floe/address/1"), key))) << 4n, label = [3, 3, 3, 3, 0, 6, 12, 15, 5]; // "floe"
		const words = Array.from({ length: 52 }, (_, i) => Number(number >> BigInt(5 * (51 - i)) & 31n));
		let sum = 1;
		for (const word of [...label, ...words, 0, 0, 0, 0, 0, 0]) {
			const top = sum >>> 25;
			sum = (sum & 0x1ffffff) << 5 ^ word;
			[0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3].forEach((x, i) => sum ^= top >> i & 1 ? x : 0);
		}
		for (let i = 5; i >= 0; i--) words.push((sum ^ 1) >> 5 * i & 31);
		return `floe1${words.map((word) => "qpzry9x8gf2tvdw0s3jn54khce6mua7l"[word]).join("")}`;
	}

	// newRequest returns a signed request for the keys of some locks, and the secret that opens the answer.
	async function newRequest(locks, reader) {
		const network = locks[0].network, policies = [...new Set(locks.map((lock) => toHex(lock.policy)))];
		const session = newReader(), now = Date.now(), until = now + permitLife, secret = toNumber(randomBytes(48)) % (order - 1n) + 1n;
		const text = `Let a program open what I may read.\nNetwork: ${new TextDecoder().decode(network)}\nProgram: ${toHex(session.key)}\n` +
			`Until: ${new Date(until).toISOString()}\n${policies.map((policy) => `Policy: 0x${policy}\n`).join("")}`;
		const permit = join(sized(network), reader.key, session.key, [policies.length],
			...policies.map((policy) => locks.find((lock) => toHex(lock.policy) === policy).policy), u64(until), await reader.sign(text));
		const request = join(permit, locks[0].key, [locks.length], ...locks.map((lock) => join(lock.policy, sized(lock.resource))),
			G1.BASE.multiply(secret).toBytes(), G2.BASE.multiply(secret).toBytes(), u64(now), u64(0), randomBytes(16));
		const signed = join(bytes("floe/request/1\0"), request);
		return { request: join(request, ed25519.sign(signed, session.secret)), secret, hash: sha256(signed) };
	}

	// newAnnouncement returns a signed transaction that announces on the ledger which keys a request asks for. The gateway says
	// what it costs, so there is a limit.
	async function newAnnouncement({ items, nonce, expiry, fee, price, balance }, locks, hash, reader) {
		const cost = fee + price, inWAL = (frost) => `${(frost / frostPerWAL).toFixed(9).replace(/\.?0+$/, "")} WAL`;
		const why = "The owner of the file wants each reader to announce on the ledger that it opens the file.";
		if (!reader.signTransaction) throw new Problem(why, "This page cannot do that. Open the link itself.");
		if (!(cost <= (reader.limit ?? paymentLimit))) {
			throw new Problem(`${why} The gateway says that this costs ${inWAL(cost)}, which is too much.`, "Open the link with another gateway.");
		}
		if (balance < cost) {
			throw Object.assign(new Problem(`${why} This costs ${inWAL(cost)}, and the account of this browser has ${inWAL(balance)}.`,
				"Send it some money, and load the page again."), { cost });
		}
		const names = items.filter((i) => locks[i]).map((i) => join(locks[i].policy, sha256(join(bytes("floe/release/1\0"), hash, [i]))));
		const tx = join([1], sized(locks[0].network), u64(nonce), randomBytes(8), u64(expiry), u64(fee), [1, 121, names.length], ...names);
		return join(tx, reader.key, await reader.signTransaction(tx));
	}

	// openAnswer returns the key of an identity, which an answer has for the request with this secret. It returns null if the
	// answer has no points.
	function openAnswer(sealed, secret) {
		try {
			return readPoint(G1, sealed.subarray(48)).subtract(readPoint(G1, sealed.subarray(0, 48)).multiply(secret));
		} catch {
			return null;
		}
	}

	const identityOf = (lock) => join(bytes("floe/identity/1\0"), sized(lock.network), lock.policy, sized(lock.resource));

	// openLock returns the key of a file. It returns null if the key of the identity is wrong, or the lock was changed.
	function openLock(lock, network, key) {
		const head = lock.body.subarray(0, 160), v = head.subarray(96, 128), w = head.subarray(128), mask = (b, ...hashed) => sha256(join(...hashed)).map((x, i) => x ^ b[i]);
		let common, random;
		try {
			common = pairingBytes(bls.pairing(key, readPoint(G2, head.subarray(0, 96))));
		} catch {
			return null;
		}
		const sigma = mask(v, bytes("IBE-H2"), common), seed = mask(w, bytes("IBE-H4"), sigma), hash = sha256(join(bytes("IBE-H3"), sigma, seed));
		for (let i = 1; !random; i++) {
			const number = sha256(join([i & 255, i >> 8], hash));
			number[0] >>= 1;
			if (toNumber(number) < order) random = toNumber(number);
		}
		if (!same(G2.BASE.multiply(random).toBytes(), head.subarray(0, 96))) return null;
		return decrypt(hkdf(seed, sha256(head), join(bytes("floe/wrap/1\0"), network, identityOf(lock))), new Uint8Array(12), lock.body.subarray(160));
	}

	// isKeyOf reports whether a key is the one that the network's secret gives to an identity.
	function isKeyOf(key, network, identity) {
		const point = bls.G1.hashToCurve(identity, { DST: "FLOE-IBE-V01-CS01-with-BLS12381G1_XMD:SHA-256_SSWU_RO_" });
		return !key.is0() && same(pairingBytes(bls.pairing(key, G2.BASE)), pairingBytes(bls.pairing(point, readPoint(G2, network))));
	}

	// readPoint reads a compressed point. It throws if there is none in the group, or if it is at infinity.
	function readPoint(group, b) {
		const point = group.fromBytes(b);
		point.assertValidity();
		if (point.is0()) throw new Error("the point is at infinity");
		return point;
	}

	// pairingBytes returns the twelve coordinates of a pairing, highest first.
	function pairingBytes({ c0, c1 }) {
		const numbers = [c1, c0].flatMap((six) => [six.c2, six.c1, six.c0]).flatMap((two) => [two.c1, two.c0]);
		return Uint8Array.from(numbers.map((n) => n.toString(16).padStart(96, "0")).join("").match(/../g), (x) => parseInt(x, 16));
	}

	// unlock returns the key of a file with these locks.
	async function unlock(locks, gateway, reader = newReader()) {
		const answer = await send(`${gateway}/v1/keys?id=${toHex(locks[0].key)}`, {});
		if (!answer.ok) throw await explain(answer);
		const network = fromBase64((await answer.json()).publicKey), id = sha256(network), ours = locks.filter((lock) => same(lock.key, id));
		if (!ours.length) {
			throw new Problem(`The file is for the network ${new TextDecoder().decode(locks[0].network)}, and this gateway has the key of another one.`,
				"Open the link with a gateway of that network.");
		}
		const { request, secret, hash } = await newRequest(ours, reader);
		const askForKeys = async (announcement) => {
			const answered = await send(`${gateway}/v1/keys`, { method: "POST", body: JSON.stringify({ request: toBase64(request), announcement }) });
			if (!answered.ok) throw await explain(answered, "Check the clock of this device, and try again.");
			return answered.json();
		};
		let { keys, announce } = await askForKeys();
		if (announce) ({ keys } = await askForKeys(toBase64(await newAnnouncement(announce, ours, hash, reader))));
		const got = keys.findIndex((key) => key.key);
		if (got >= 0) {
			const lock = ours[got], key = openAnswer(fromBase64(keys[got].key), secret), fileKey = key && openLock(lock, network, key);
			if (fileKey) return fileKey;
			if (key && isKeyOf(key, network, identityOf(lock))) throw damaged();
			throw new Problem("The gateway has sent a wrong key.", "Open the link with another gateway.");
		}
		const refusal = keys.find((key) => key.denied) ?? keys[0], reason = refusal.reason.replace(/^.*?(does not allow it|have answered): /, "").replace(/\n/g, "; ");
		if (!refusal.denied) throw new Problem(`Too few of the nodes that hold the key answer: ${reason}.`, "Try again in a minute.");
		throw Object.assign(new Problem(`The nodes that hold the key refuse it: ${reason}.`, "Ask the owner of the file for access."),
			{ denied: true, policy: `0x${toHex(ours[keys.indexOf(refusal)].policy)}` });
	}

	Object.assign(floe, { unlock, newReader });
})();
