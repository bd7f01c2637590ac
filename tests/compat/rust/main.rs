//! The AWS SDK for Rust, unmodified, with its defaults: CRC32 on every upload, checksums checked on every download.

use aws_sdk_s3::config::{BehaviorVersion, Credentials, Region};
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use aws_sdk_s3::operation::get_object::builders::GetObjectFluentBuilder;
use aws_sdk_s3::presigning::PresigningConfig;
use aws_sdk_s3::primitives::{ByteStream, DateTime};
use aws_sdk_s3::types::*;
use aws_sdk_s3::Client;
use std::env::var;
use std::time::{Duration, SystemTime};

const MIB: usize = 1 << 20;
const BUCKET: &str = "first";
type Done = Result<(), Box<dyn std::error::Error>>;

fn passed(area: &str, case: &str) {
    println!("passed {area}: {case}");
}

/// Bytes that follow from the seed alone.
fn data(seed: u64, size: usize) -> Vec<u8> {
    let mut state = seed.wrapping_mul(2).wrapping_add(1);
    let mut next = || {
        state = state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (state >> 56) as u8
    };
    (0..size).map(|_| next()).collect()
}

async fn read(get: GetObjectFluentBuilder) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
    Ok(get.send().await?.body.collect().await?.to_vec())
}

fn refused<T, E: ProvideErrorMetadata, R>(code: &str, result: Result<T, SdkError<E, R>>) {
    let error = result.err().expect("must be refused");
    assert_eq!(error.code(), Some(code));
}

async fn objects(s3: &Client) -> Done {
    for size in [0, 1, 1000, 70_000, MIB + 17, 9 * MIB] {
        let (key, content) = (format!("size/{size}"), data(size as u64, size));
        let put = s3.put_object().bucket(BUCKET).key(&key).metadata("colour", "blue").body(content.clone().into()).send().await?;
        assert!(put.checksum_crc32().is_some(), "PutObject returns the CRC32 that the SDK sends by default");
        assert!(read(s3.get_object().bucket(BUCKET).key(&key)).await? == content, "{size} bytes come back different");
    }
    passed("objects", "contents of all sizes");
    let head = s3.head_object().bucket(BUCKET).key("size/1000").send().await?;
    assert_eq!((head.content_length(), head.metadata().unwrap()["colour"].as_str()), (Some(1000), "blue"));
    passed("objects", "metadata");
    let path = std::env::temp_dir().join(format!("gabion-compat-{}", std::process::id()));
    std::fs::write(&path, data(5, 3 * MIB))?;
    let body = ByteStream::from_path(&path).await?;
    s3.put_object().bucket(BUCKET).key("file").body(body).send().await?;
    std::fs::remove_file(&path)?;
    assert!(read(s3.get_object().bucket(BUCKET).key("file")).await? == data(5, 3 * MIB), "a file, sent as a stream");
    passed("objects", "streams");
    let part = read(s3.get_object().bucket(BUCKET).key(format!("size/{}", 9 * MIB)).range("bytes=8388600-8388700")).await?;
    assert!(part == data((9 * MIB) as u64, 9 * MIB)[8388600..8388701], "a range across blocks");
    passed("objects", "ranges");
    s3.copy_object().bucket(BUCKET).key("copy ü+%").copy_source("first/size/1000").send().await?;
    assert!(read(s3.get_object().bucket(BUCKET).key("copy ü+%")).await? == data(1000, 1000), "a copy");
    passed("objects", "copies");
    let missing = s3.get_object().bucket(BUCKET).key("absent").send().await.unwrap_err();
    assert!(missing.into_service_error().is_no_such_key());
    passed("objects", "errors of the SDK's own types");
    let once = s3.put_object().bucket(BUCKET).key("once").if_none_match("*").send().await?;
    refused("PreconditionFailed", s3.put_object().bucket(BUCKET).key("once").if_none_match("*").send().await);
    s3.put_object().bucket(BUCKET).key("once").if_match(once.e_tag().unwrap()).body(data(1, 1).into()).send().await?;
    refused("PreconditionFailed", s3.put_object().bucket(BUCKET).key("once").if_match(once.e_tag().unwrap()).send().await);
    passed("objects", "conditional writes");
    Ok(())
}

async fn multipart(s3: &Client) -> Done {
    let content = data(2, 6 * MIB);
    let begun = s3.create_multipart_upload().bucket(BUCKET).key("parts").send().await?;
    let id = begun.upload_id().unwrap();
    let mut parts = CompletedMultipartUpload::builder();
    for (number, piece) in (1..).zip(content.chunks(5 * MIB)) {
        let sent = s3.upload_part().bucket(BUCKET).key("parts").upload_id(id).part_number(number).body(piece.to_vec().into()).send().await?;
        let part = CompletedPart::builder().part_number(number).set_e_tag(sent.e_tag).set_checksum_crc32(sent.checksum_crc32);
        parts = parts.parts(part.build());
    }
    s3.complete_multipart_upload().bucket(BUCKET).key("parts").upload_id(id).multipart_upload(parts.build()).send().await?;
    assert!(read(s3.get_object().bucket(BUCKET).key("parts")).await? == content, "two parts");
    passed("multipart", "parts with checksums");
    Ok(())
}

async fn listings(s3: &Client) -> Done {
    let keys: Vec<String> = (0..11).map(|i| format!("list/{i:02} +%&<ü>")).collect();
    for key in &keys {
        s3.put_object().bucket(BUCKET).key(key).send().await?;
    }
    let mut pages = s3.list_objects_v2().bucket(BUCKET).prefix("list/").max_keys(4).into_paginator().send();
    let mut seen = Vec::new();
    while let Some(page) = pages.next().await {
        seen.extend(page?.contents().iter().map(|entry| entry.key().unwrap().to_string()));
    }
    assert_eq!(seen, keys);
    passed("listings", "pages of keys");
    let gone = keys.iter().map(|key| ObjectIdentifier::builder().key(key).build()).collect::<Result<Vec<_>, _>>()?;
    let deleted = s3.delete_objects().bucket(BUCKET).delete(Delete::builder().set_objects(Some(gone)).build()?).send().await?;
    assert_eq!(deleted.deleted().len(), keys.len());
    passed("objects", "many deleted at once");
    Ok(())
}

async fn versions_and_locks(s3: &Client) -> Done {
    s3.create_bucket().bucket("locked").object_lock_enabled_for_bucket(true).send().await?;
    let later = DateTime::from(SystemTime::now() + Duration::from_secs(3600));
    let put = s3.put_object().bucket("locked").key("key").body(data(1, 10).into());
    let old = put.object_lock_mode(ObjectLockMode::Governance).object_lock_retain_until_date(later).send().await?;
    let version = old.version_id().unwrap();
    s3.delete_object().bucket("locked").key("key").send().await?;
    let listed = s3.list_object_versions().bucket("locked").send().await?;
    assert_eq!((listed.versions().len(), listed.delete_markers().len()), (1, 1));
    assert!(read(s3.get_object().bucket("locked").key("key").version_id(version)).await? == data(1, 10), "an older version");
    passed("versions", "older versions and delete markers");
    let delete = s3.delete_object().bucket("locked").key("key").version_id(version);
    refused("AccessDenied", delete.clone().send().await);
    delete.bypass_governance_retention(true).send().await?;
    passed("locks", "governance, and its bypass");
    Ok(())
}

async fn presigned(s3: &Client) -> Done {
    let soon = PresigningConfig::expires_in(Duration::from_secs(60))?;
    let url = s3.get_object().bucket(BUCKET).key("copy ü+%").presigned(soon).await?;
    let got = std::process::Command::new("curl").args(["-sSf", "--noproxy", "*", url.uri()]).output()?;
    assert!(got.stdout == data(1000, 1000), "a presigned GET");
    passed("access", "presigned URLs");
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Done {
    let keys = Credentials::new(var("AWS_ACCESS_KEY_ID")?, var("AWS_SECRET_ACCESS_KEY")?, None, None, "environment");
    let config = aws_sdk_s3::Config::builder().behavior_version(BehaviorVersion::latest()).region(Region::new("us-east-1"));
    let config = config.endpoint_url(var("ENDPOINT")?).force_path_style(true).credentials_provider(keys);
    let s3 = Client::from_conf(config.http_client(aws_smithy_http_client::Builder::new().build_http()).build());
    s3.create_bucket().bucket(BUCKET).send().await?;
    objects(&s3).await?;
    multipart(&s3).await?;
    listings(&s3).await?;
    versions_and_locks(&s3).await?;
    presigned(&s3).await
}
