"""Sends every operation in botocore's model of S3, alone and with each of its parameters and headers.

A request that fails must change nothing. One that succeeds must be an operation, and have an input, that is listed here as known.
"""

import datetime
import os
import re

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

CHANGES = """PutObject CopyObject DeleteObject DeleteObjects CreateMultipartUpload UploadPart UploadPartCopy CompleteMultipartUpload
    AbortMultipartUpload (Put|Delete)ObjectTagging (Put|Delete)Bucket(Cors|Tagging|Encryption|Lifecycle|LifecycleConfiguration)"""
# These read, or ask for what holds anyway.
CHANGES_NOTHING = r"""Head\w+ List(Buckets|DirectoryBuckets|Objects|ObjectsV2|ObjectVersions|Parts|MultipartUploads) GetObject(|Acl|Attributes|Tagging)
    GetBucket(Acl|AccelerateConfiguration|Location|Logging|Notification\w*|OwnershipControls|RequestPayment|Versioning|Tagging) Put(Bucket|Object)Acl
    DeleteBucket(Policy|Website|Replication|OwnershipControls|(Analytics|IntelligentTiering|Inventory|Metrics)Configuration) DeletePublicAccessBlock"""
INPUTS = r"""ACL Cache\w+ Content\w+ Expires Metadata\w* Tagging\w* WebsiteRedirectLocation StorageClass ServerSideEncryption Checksum\w+ MpuObjectSize
    If\w+ CopySource(If\w+|Range) Range PartNumber\w* Response\w+ VersionId\w* Expected\w+ RequestPayer BypassGovernanceRetention
    Prefix Delimiter EncodingType Max\w+ \w*Marker ContinuationToken FetchOwner StartAfter BucketRegion OptionalObjectAttributes
    TransitionDefaultMinimumObjectSize"""

endpoint = os.environ["AWS_ENDPOINT_URL"]
s3 = boto3.client("s3", config=Config(inject_host_prefix=False, parameter_validation=False, retries={"total_max_attempts": 1}))
here = {"Bucket": "model", "Key": "object"}
bucket = {"Bucket": "model"}


def stay_here(request, **_):
    assert request.url.startswith(endpoint + "/"), request.url


def is_among(patterns, name):
    return any(re.fullmatch(p, name) for p in patterns.split())


def example(shape):
    if shape.type_name == "structure":
        return {name: example(shape.members[name]) for name in shape.required_members}
    if shape.type_name == "list":
        return [example(shape.member)]
    if shape.type_name == "string":
        return (shape.enum or ["x"])[0]
    return {"map": {"a": "b"}, "timestamp": datetime.datetime(2020, 1, 1), "boolean": True, "blob": b"new"}.get(shape.type_name, 1)


def read_state():
    def read(method, **arguments):
        try:
            return {k: v for k, v in method(**arguments).items() if k != "ResponseMetadata"}
        except ClientError as e:
            return e.response["Error"]["Code"]

    return [read(s3.list_object_versions, **bucket), read(s3.list_multipart_uploads, **bucket), read(s3.get_object_tagging, **here),
            read(s3.list_parts, UploadId=upload, **here), read(s3.get_bucket_tagging, **bucket)]


def prepare():
    """Brings back the object and its upload, and returns the inputs that fit them."""
    global upload
    s3.put_object(Body=b"precious", **here)
    upload = s3.create_multipart_upload(**here)["UploadId"]
    tag = s3.upload_part(UploadId=upload, PartNumber=1, Body=b"part", **here)["ETag"]
    return {**here, "UploadId": upload, "CopySource": "model/source", "VersionId": "null", "Delete": {"Objects": [{"Key": "object"}]},
            "MultipartUpload": {"Parts": [{"PartNumber": 1, "ETag": tag}]}, "ContentLength": 0, "ChecksumAlgorithm": "CRC32",
            "ObjectEncryption": {"SSEKMS": {"KMSKeyArn": "x"}}}


s3.meta.events.register("before-send", stay_here)
s3.create_bucket(**bucket)
s3.put_object(Bucket="model", Key="source", Body=b"source")
fitting, faults, sent = prepare(), [], 0
state = read_state()
for method, name in s3.meta.method_to_api_mapping.items():
    shape = s3.meta.service_model.operation_model(name).input_shape
    needed = [m for m in shape.members if m in shape.required_members or m == "MultipartUpload"]
    optional = [m for m, s in shape.members.items() if m not in needed and "location" in s.serialization]
    for member in [None, *optional]:
        arguments = {m: fitting[m] if m in fitting else example(shape.members[m]) for m in [*needed, member] if m}
        try:
            getattr(s3, method)(**arguments)
            status = 200
        except ClientError as e:
            status = e.response["ResponseMetadata"]["HTTPStatusCode"]
        before, state, sent = state, read_state(), sent + 1
        is_known = is_among(CHANGES if state != before else CHANGES + " " + CHANGES_NOTHING, name) and (not member or is_among(INPUTS, member))
        if status == 500 or (not is_known if status == 200 else state != before):
            faults.append(f"{name} with {member}: {status}, and the bucket {'is the same' if state == before else 'has changed'}")
        if len(state[0].get("Versions", [])) < 2 or state[3] != before[3]:
            fitting = prepare()
            state = read_state()
print(f"{sent} requests of {len(s3.meta.method_to_api_mapping)} operations, {len(faults)} faults")
if faults:
    raise SystemExit("\n".join(faults))
