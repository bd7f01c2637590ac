import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.model.*;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;
import software.amazon.awssdk.transfer.s3.S3TransferManager;

/** The AWS SDK for Java, unmodified, with its defaults: CRC32 on every upload, checksums checked on every download. */
public class Compat {
  static final int MIB = 1 << 20;
  static final String BUCKET = "first";
  static final URI ENDPOINT = URI.create(System.getenv("ENDPOINT"));
  static final S3Client s3 = S3Client.builder().endpointOverride(ENDPOINT).region(Region.US_EAST_1).forcePathStyle(true).build();

  public static void main(String[] arguments) throws Exception {
    s3.createBucket(b -> b.bucket(BUCKET));
    objects();
    conditions();
    multipart();
    presigned();
    listings();
    versions();
    locks();
    settings();
    System.exit(0);  // the asynchronous client's threads would go on for a while
  }

  static void passed(String area, String name) {
    System.out.println("passed " + area + ": " + name);
  }

  static void check(boolean claim, String text) {
    if (!claim) throw new AssertionError(text);
  }

  static byte[] data(int seed, int size) {
    byte[] bytes = new byte[size];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  static byte[] read(String key) {
    return s3.getObjectAsBytes(b -> b.bucket(BUCKET).key(key)).asByteArray();
  }

  static void put(String key, String text) {
    s3.putObject(b -> b.bucket(BUCKET).key(key), RequestBody.fromString(text));
  }

  static void refused(String code, Runnable call) {
    try {
      call.run();
    } catch (AwsServiceException error) {
      check(error.awsErrorDetails().errorCode().equals(code), "want " + code + ", got " + error);
      return;
    }
    throw new AssertionError("must fail with " + code);
  }

  static void objects() throws Exception {
    for (int size : new int[] {0, 1, 1000, 70_000, MIB + 17, 9 * MIB}) {
      byte[] content = data(size, size);
      PutObjectResponse put = s3.putObject(b -> b.bucket(BUCKET).key("size/" + size).metadata(Map.of("colour", "blue"))
          .contentType("text/x-test"), RequestBody.fromBytes(content));
      check(put.checksumCRC32() != null, "PutObject returns the CRC32 that the SDK sends by default");
      check(Arrays.equals(read("size/" + size), content), size + " bytes come back different");
    }
    passed("objects", "contents of all sizes");
    HeadObjectResponse head = s3.headObject(b -> b.bucket(BUCKET).key("size/1000"));
    check(head.metadata().get("colour").equals("blue") && head.contentLength() == 1000, head.toString());
    passed("objects", "metadata");
    for (ChecksumAlgorithm algorithm : List.of(ChecksumAlgorithm.CRC32, ChecksumAlgorithm.SHA1, ChecksumAlgorithm.SHA256)) {
      byte[] content = data(1, 200_000);
      s3.putObject(b -> b.bucket(BUCKET).key("sum").checksumAlgorithm(algorithm), RequestBody.fromBytes(content));
      try (ResponseInputStream<GetObjectResponse> got = s3.getObject(b -> b.bucket(BUCKET).key("sum").checksumMode("ENABLED"))) {
        check(Arrays.equals(got.readAllBytes(), content), "an object with a checksum");
      }
      passed("objects", "checksum " + algorithm);
    }
    byte[] part = s3.getObjectAsBytes(b -> b.bucket(BUCKET).key("size/" + 9 * MIB).range("bytes=8388600-8388700")).asByteArray();
    check(Arrays.equals(part, Arrays.copyOfRange(data(9 * MIB, 9 * MIB), 8388600, 8388701)), "a range across blocks");
    passed("objects", "ranges");
    s3.copyObject(b -> b.sourceBucket(BUCKET).sourceKey("size/1000").destinationBucket(BUCKET).destinationKey("copy ü+%"));
    check(Arrays.equals(read("copy ü+%"), data(1000, 1000)), "a copy");
    passed("objects", "copies");
    try {
      read("absent");
      throw new AssertionError("a missing key is found");
    } catch (NoSuchKeyException expected) {
      passed("objects", "errors of the SDK's own types");
    }
  }

  static void conditions() {
    String tag = s3.putObject(b -> b.bucket(BUCKET).key("once").ifNoneMatch("*"), RequestBody.fromString("1")).eTag();
    refused("PreconditionFailed", () -> s3.putObject(b -> b.bucket(BUCKET).key("once").ifNoneMatch("*"), RequestBody.fromString("2")));
    s3.putObject(b -> b.bucket(BUCKET).key("once").ifMatch(tag), RequestBody.fromString("3"));
    refused("PreconditionFailed", () -> s3.putObject(b -> b.bucket(BUCKET).key("once").ifMatch(tag), RequestBody.fromString("4")));
    passed("objects", "conditional writes");
  }

  static void multipart() throws Exception {
    S3AsyncClient client = S3AsyncClient.builder().endpointOverride(ENDPOINT).region(Region.US_EAST_1).forcePathStyle(true)
        .multipartEnabled(true).build();
    S3TransferManager manager = S3TransferManager.builder().s3Client(client).build();
    Path file = Files.createTempFile("parts", ""), back = Files.createTempFile("back", "");
    Files.write(file, data(2, 17 * MIB + 5));
    manager.uploadFile(b -> b.source(file).putObjectRequest(r -> r.bucket(BUCKET).key("parts"))).completionFuture().join();
    check(s3.headObject(b -> b.bucket(BUCKET).key("parts")).eTag().endsWith("-3\""), "the upload had three parts");
    manager.downloadFile(b -> b.destination(back).getObjectRequest(r -> r.bucket(BUCKET).key("parts"))).completionFuture().join();
    check(Files.mismatch(file, back) == -1, "a file in parts");
    passed("multipart", "files up and down by the transfer manager");
    client.putObject(b -> b.bucket(BUCKET).key("stream"), AsyncRequestBody.fromBytes(data(3, 12 * MIB))).join();
    check(Arrays.equals(read("stream"), data(3, 12 * MIB)), "the asynchronous client's upload");
    passed("multipart", "the asynchronous client");
    Files.delete(file);
    Files.delete(back);
    String upload = s3.createMultipartUpload(b -> b.bucket(BUCKET).key("given up")).uploadId();
    s3.uploadPart(b -> b.bucket(BUCKET).key("given up").uploadId(upload).partNumber(7), RequestBody.fromString("x"));
    check(s3.listParts(b -> b.bucket(BUCKET).key("given up").uploadId(upload)).parts().get(0).partNumber() == 7, "a part");
    s3.abortMultipartUpload(b -> b.bucket(BUCKET).key("given up").uploadId(upload));
    refused("NoSuchUpload", () -> s3.listParts(b -> b.bucket(BUCKET).key("given up").uploadId(upload)));
    passed("multipart", "parts listed, an upload given up");
  }

  /** The status of a request with nothing but its address. */
  static int plain(String method, URL url, String body) throws Exception {
    HttpURLConnection connection = (HttpURLConnection) url.openConnection();
    connection.setRequestMethod(method);
    if (body != null) {
      connection.setDoOutput(true);
      connection.setRequestProperty("Content-Type", "text/plain");
      connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    }
    return connection.getResponseCode();
  }

  static void presigned() throws Exception {
    S3Presigner signer = S3Presigner.builder().endpointOverride(ENDPOINT).region(Region.US_EAST_1)
        .serviceConfiguration(S3Configuration.builder().pathStyleAccessEnabled(true).build()).build();
    Duration minute = Duration.ofMinutes(1);
    String key = "signed/ü +%&=";
    URL put = signer.presignPutObject(b -> b.signatureDuration(minute)
        .putObjectRequest(r -> r.bucket(BUCKET).key(key).contentType("text/plain"))).url();
    check(plain("PUT", put, "text") == 200, "a presigned PUT");
    URL get = signer.presignGetObject(b -> b.signatureDuration(minute).getObjectRequest(r -> r.bucket(BUCKET).key(key))).url();
    check(plain("GET", get, null) == 200 && new String(read(key), StandardCharsets.UTF_8).equals("text"), "a presigned GET");
    check(plain("DELETE", get, null) == 403, "a URL for reading deletes");
    passed("access", "presigned URLs");
  }

  static void listings() {
    List<String> keys = IntStream.range(0, 11).mapToObj(i -> String.format("list/%02d +%%&<ü>/x", i)).toList();
    keys.forEach(key -> put(key, ""));
    List<String> seen = s3.listObjectsV2Paginator(b -> b.bucket(BUCKET).prefix("list/").maxKeys(4)).contents().stream()
        .map(S3Object::key).toList();
    check(seen.equals(keys), "a listing in pages: " + seen);
    List<String> folders = s3.listObjectsV2Paginator(b -> b.bucket(BUCKET).prefix("list/").delimiter("/").maxKeys(4))
        .commonPrefixes().stream().map(folder -> folder.prefix() + "x").toList();
    check(folders.equals(keys), "folders in pages: " + folders);
    passed("listings", "pages of keys and folders");
    List<ObjectIdentifier> gone = keys.stream().map(key -> ObjectIdentifier.builder().key(key).build()).toList();
    check(s3.deleteObjects(b -> b.bucket(BUCKET).delete(d -> d.objects(gone))).deleted().size() == keys.size(), "many deleted");
    passed("objects", "many deleted at once");
  }

  static void versions() {
    s3.putBucketVersioning(b -> b.bucket(BUCKET).versioningConfiguration(v -> v.status(BucketVersioningStatus.ENABLED)));
    String old = s3.putObject(b -> b.bucket(BUCKET).key("kept"), RequestBody.fromString("old")).versionId();
    put("kept", "new");
    check(s3.deleteObject(b -> b.bucket(BUCKET).key("kept")).deleteMarker(), "a deletion makes a marker");
    check(s3.getObjectAsBytes(b -> b.bucket(BUCKET).key("kept").versionId(old)).asUtf8String().equals("old"), "an older version");
    ListObjectVersionsResponse listed = s3.listObjectVersions(b -> b.bucket(BUCKET).prefix("kept"));
    check(listed.versions().size() == 2 && listed.deleteMarkers().size() == 1, listed.toString());
    passed("versions", "older versions and delete markers");
  }

  static void locks() {
    s3.createBucket(b -> b.bucket("locked").objectLockEnabledForBucket(true));
    Instant later = Instant.now().plus(Duration.ofHours(1));
    String version = s3.putObject(b -> b.bucket("locked").key("key").objectLockMode(ObjectLockMode.GOVERNANCE)
        .objectLockRetainUntilDate(later), RequestBody.fromString("x")).versionId();
    refused("AccessDenied", () -> s3.deleteObject(b -> b.bucket("locked").key("key").versionId(version)));
    s3.deleteObject(b -> b.bucket("locked").key("key").versionId(version).bypassGovernanceRetention(true));
    passed("locks", "governance, and its bypass");
  }

  static void settings() {
    List<Tag> tags = List.of(Tag.builder().key("team").value("storage").build());
    s3.putObjectTagging(b -> b.bucket(BUCKET).key("once").tagging(t -> t.tagSet(tags)));
    check(s3.getObjectTagging(b -> b.bucket(BUCKET).key("once")).tagSet().equals(tags), "tags");
    passed("settings", "tags");
    s3.putBucketLifecycleConfiguration(b -> b.bucket(BUCKET).lifecycleConfiguration(c -> c.rules(r -> r.id("old")
        .status(ExpirationStatus.ENABLED).filter(f -> f.prefix("logs/")).expiration(e -> e.days(30)))));
    check(s3.getBucketLifecycleConfiguration(b -> b.bucket(BUCKET)).rules().get(0).expiration().days() == 30, "rules");
    passed("settings", "lifecycle rules");
  }
}
