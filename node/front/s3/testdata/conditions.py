# Whatever asks for a condition or a protection is honoured, or refused by name.
import base64, datetime, hashlib, urllib.error, urllib.request, zlib

from clients import client, refused, s3

B = 'conditions'
at = dict(Bucket=B, Key='k')
s3.create_bucket(Bucket=B)
etag = s3.put_object(Body=b'kept', **at)['ETag']
s3.put_object(Bucket=B, Key='source', Body=b'source')
modified = s3.head_object(**at)['LastModified']
day = datetime.timedelta(days=1)

# Not every version of boto3 knows every header.
sent = {}
s3.meta.events.register('before-sign.s3', lambda request, **_: [request.headers.add_header(*h) for h in sent.items()] and None)


def having(headers, call, *args, **kwargs):
    sent.update(headers)
    try:
        return call(*args, **kwargs)
    finally:
        sent.clear()


def kept():
    assert s3.get_object(**at)['Body'].read() == b'kept'


def crc32(data):
    return base64.b64encode(zlib.crc32(data).to_bytes(4, 'big')).decode()


upload = dict(UploadId=s3.create_multipart_upload(ChecksumAlgorithm='CRC32', ChecksumType='FULL_OBJECT', **at)['UploadId'], **at)
part = {'PartNumber': 1, 'ETag': s3.upload_part(PartNumber=1, Body=b'new', ChecksumAlgorithm='CRC32', **upload)['ETag']}
put = lambda: s3.put_object(Body=b'new', **at)
copy = lambda: s3.copy_object(CopySource=B + '/source', **at)
copy_part = lambda: s3.upload_part_copy(CopySource=B + '/source', PartNumber=2, **upload)
complete = lambda **more: s3.complete_multipart_upload(MultipartUpload={'Parts': [part | more]}, **upload)
delete = lambda: s3.delete_object(**at)
begin = lambda: s3.create_multipart_upload(**at)
past, future = 'Mon, 01 Jan 2001 00:00:00 GMT', 'Fri, 01 Jan 2100 00:00:00 GMT'

# Conditions on the object that is replaced or deleted.
for call in (put, copy, complete, delete):
    for header in ({'If-Match': '"other"'}, {'If-Match': ''}, {'If-Match': 'W/' + etag}, {'If-None-Match': '*'}, {'If-None-Match': '"other", ' + etag},
                   {'If-Unmodified-Since': past}, {'x-amz-if-match-size': '5'}, {'x-amz-if-match-last-modified-time': future}):
        having(header, refused, 'PreconditionFailed', call)
    for name in ('If-Unmodified-Since', 'x-amz-if-match-size'):
        assert name.lower() in having({name: 'soon'}, refused, 'InvalidArgument', call)['Message']
    having({'x-amz-expected-bucket-owner': 'other'}, refused, 'AccessDenied', call)
    kept()

# On the source of a copy.
for call in (copy, copy_part):
    for name, value in {'match': '"other"', 'none-match': '*', 'modified-since': future, 'unmodified-since': past}.items():
        having({'x-amz-copy-source-if-' + name: value}, refused, 'PreconditionFailed', call)
    having({'x-amz-source-expected-bucket-owner': 'other'}, refused, 'AccessDenied', call)
having({'x-amz-copy-source-if-unmodified-since': future}, copy_part)

# On reads.
assert s3.head_object(IfUnmodifiedSince=modified, IfMatch='"other", ' + etag, **at) and s3.head_object(IfUnmodifiedSince=modified, **at)
refused('304', s3.head_object, IfModifiedSince=modified, **at)
having({'If-Match': '"other"'}, refused, 'PreconditionFailed', s3.get_object_attributes, ObjectAttributes=['ETag'], **at)
assert [having({'If-Range': e}, s3.get_object, Range='bytes=2-', **at)['Body'].read() for e in (etag, '"other"')] == [b'pt', b'kept']

# On uploads in parts.
having({'x-amz-if-match-initiated-time': past}, refused, 'PreconditionFailed', s3.abort_multipart_upload, **upload)
having({'x-amz-mp-object-size': '4'}, refused, 'InvalidRequest', complete)
having({'x-amz-checksum-crc32': crc32(b'other')}, refused, 'BadDigest', complete)
having({'x-amz-checksum-crc32c': crc32(b'new')}, refused, 'InvalidArgument', complete)
having({'Content-MD5': 'A' * 22 + '=='}, refused, 'BadDigest', complete)
refused('InvalidPart', complete, ChecksumCRC32=crc32(b'other'))

# On each object of DeleteObjects.
members = s3.meta.service_model.shape_for('ObjectIdentifier').members
wrong = [{'Key': 'k', name: value} for name, value in {'ETag': '"other"', 'Size': 5, 'LastModifiedTime': modified + day}.items() if name in members]
done = s3.delete_objects(Bucket=B, Delete={'Objects': wrong + [{'Key': 'none'}], 'Quiet': True})
assert [e['Code'] for e in done.get('Errors', [])] == ['PreconditionFailed'] * len(wrong) and 'Deleted' not in done, done
kept()

# A condition that an operation does not check, and a feature that is missing.
for call in (begin, copy_part, lambda: s3.delete_object_tagging(**at), lambda: s3.delete_bucket(Bucket=B), lambda: s3.delete_objects(Bucket=B, Delete={'Objects': [{'Key': 'k'}]})):
    assert 'if-match' in having({'If-Match': etag}, refused, 'NotImplemented', call)['Message']
features = {
    'x-amz-object-lock-mode': 'Object Lock', 'x-amz-object-lock-legal-hold': 'Object Lock', 'x-amz-server-side-encryption': 'encryption',
    'x-amz-server-side-encryption-aws-kms-key-id': 'encryption', 'x-amz-copy-source-server-side-encryption-customer-key': 'encryption',
    'x-amz-grant-read': 'grants', 'x-amz-write-offset-bytes': 'appending', 'x-amz-mfa': 'versioning', 'if-modified-since': 'condition',
}
for call in (put, copy, begin, delete):
    for name, feature in features.items():
        message = having({name: 'ON'}, refused, 'NotImplemented', call)['Message']
        assert name in message and feature in message, message
assert 'Object Lock' in refused('NotImplemented', s3.create_bucket, Bucket='locked', ObjectLockEnabledForBucket=True)['Message']
assert 'Object Lock' in refused('NotImplemented', s3.put_object_legal_hold, LegalHold={'Status': 'ON'}, **at)['Message']
assert 'versioning' in refused('NotImplemented', s3.put_bucket_versioning, Bucket=B, VersioningConfiguration={'Status': 'Enabled'})['Message']
assert 'lifecycle' in refused('NotImplemented', s3.get_bucket_lifecycle_configuration, Bucket=B)['Message']

# The same in the query, where boto3 puts them in presigned URLs.
for more, status in (({'ServerSideEncryption': 'aws:kms'}, 501), ({'ExpectedBucketOwner': 'other'}, 403), ({'ChecksumCRC32': crc32(b'other')}, 400)):
    url = client(signature_version='s3').generate_presigned_url('put_object', at | more)
    try:
        urllib.request.urlopen(urllib.request.Request(url, data=b'new', method='PUT', headers={'Content-Type': ''}))
        raise AssertionError(f'{more} is ignored')
    except urllib.error.HTTPError as e:
        assert e.code == status, (more, e, e.read())
kept()

# Conditions that hold.
having({'If-Match': etag, 'x-amz-mp-object-size': '3', 'x-amz-checksum-crc32': crc32(b'new')}, complete, ChecksumCRC32=crc32(b'new'))
having({'If-Match': '*', 'x-amz-object-lock-legal-hold': 'OFF'}, put)
etag = having({'If-None-Match': etag, 'x-amz-checksum-algorithm': 'SHA1'}, copy)['CopyObjectResult']['ETag']
assert s3.head_object(ChecksumMode='ENABLED', **at)['ChecksumSHA1'] == base64.b64encode(hashlib.sha1(b'source').digest()).decode()
having({'If-Match': etag, 'x-amz-if-match-size': '6'}, delete)
having({'If-Match': etag}, refused, 'NoSuchKey', delete)
having({'If-None-Match': '*'}, copy)

# Headers need not be UTF-8; bounds of lists must.
url = client(signature_version='s3v4').generate_presigned_url('put_object', at)
urllib.request.urlopen(urllib.request.Request(url, data=b'kept', method='PUT', headers={'Content-Disposition': 'inline; filename=caf\xe9'}))
assert s3.list_objects_v2(Bucket=B)['KeyCount'] == 2
refused('InvalidArgument', s3.list_objects_v2, Bucket=B, ContinuationToken='%FE')
