// browser.js lets a page of another origin use the bucket "browser" in Chromium: by signed links, and with AWS's SDK in parts.
// The page must fail while the bucket has no CORS rules.
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const assert = require("node:assert");
const http = require("node:http");
const esbuild = require("esbuild");
const s3 = require("@aws-sdk/client-s3");
const { getSignedUrl } = require("@aws-sdk/s3-request-presigner");

const Bucket = "browser";
const credentials = { accessKeyId: process.env.AWS_ACCESS_KEY_ID, secretAccessKey: process.env.AWS_SECRET_ACCESS_KEY };
const config = { endpoint: process.env.AWS_ENDPOINT_URL, region: "us-east-1", forcePathStyle: true, credentials };

// inPage runs in the browser.
async function inPage({ S3Client, Upload }, { config, Bucket, links }) {
  await fetch(links.put, { method: "PUT", body: "from a page" });
  const text = await (await fetch(links.get)).text();
  const Body = new Blob([new Uint8Array(11 << 20)]);
  const done = await new Upload({ client: new S3Client(config), params: { Bucket, Key: "large", Body } }).done();
  return `${text}, in ${done.ETag.match(/-(\d+)/)[1]} parts`;
}

// visit opens the page, and returns what it reports. prepare gets the page's origin.
async function visit(script, prepare) {
  let report;
  const reported = new Promise((resolve) => (report = resolve));
  const server = http.createServer((request, answer) => {
    const url = new URL(request.url, "http://localhost");
    if (url.pathname === "/report") report(url.searchParams.get("text"));
    answer.setHeader("Content-Type", url.pathname === "/" ? "text/html" : "text/javascript");
    answer.end(url.pathname === "/" ? '<meta charset="utf-8"><script src="/page.js"></script>' : script);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const origin = `http://127.0.0.1:${server.address().port}`;
  await prepare(origin);
  const flags = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--no-proxy-server", "--remote-debugging-port=0"];
  const browser = spawn("chromium", [...flags, "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", origin], { stdio: "ignore" });
  const timer = setTimeout(report, 120_000, "no report");
  const text = await reported;
  clearTimeout(timer);
  browser.kill();
  await once(browser, "exit");
  server.close();
  return text;
}

async function main() {
  const client = new s3.S3Client(config);
  const links = {
    put: await getSignedUrl(client, new s3.PutObjectCommand({ Bucket, Key: "note", Metadata: { owner: "ann" } })),
    get: await getSignedUrl(client, new s3.GetObjectCommand({ Bucket, Key: "note" })),
  };
  const contents = `import { S3Client } from "@aws-sdk/client-s3"; import { Upload } from "@aws-sdk/lib-storage";
    (${inPage})({ S3Client, Upload }, ${JSON.stringify({ config, Bucket, links })})
      .catch(String).then((text) => fetch("/report?" + new URLSearchParams({ text })));`;
  const built = await esbuild.build({ stdin: { contents, resolveDir: process.env.NODE_PATH }, bundle: true, write: false });
  const script = built.outputFiles[0].text;
  assert.equal(await visit(script, () => {}), "TypeError: Failed to fetch");
  const allow = (origin) => {
    const CORSRules = [{ AllowedOrigins: [origin], AllowedMethods: ["GET", "PUT", "POST"], AllowedHeaders: ["*"], ExposeHeaders: ["x-amz-checksum-crc32"] }];
    return client.send(new s3.PutBucketCorsCommand({ Bucket, CORSConfiguration: { CORSRules } }));
  };
  assert.equal(await visit(script, allow), "from a page, in 3 parts");
  assert.deepEqual((await client.send(new s3.HeadObjectCommand({ Bucket, Key: "note" }))).Metadata, { owner: "ann" });
}

main();
