# What applications do with boto3.
import io, os, socket, urllib.error, urllib.parse, urllib.request

import boto3

from clients import client, other, refused, s3, stranger


def read(**kwargs):
    return s3.get_object(Bucket='my-bucket', **kwargs)['Body'].read()


def names(answer, what='Contents', name='Key'):
    return [o[name] for o in answer.get(what, [])]


# As it is written in every introduction.
f, g = io.BytesIO(b'hello'), io.BytesIO()
s3.create_bucket(Bucket='my-bucket'); s3.upload_fileobj(f, 'my-bucket', 'example.txt')
s3.download_fileobj('my-bucket', 'example.txt', g); s3.list_objects_v2(Bucket='my-bucket')['Contents']
assert g.getvalue() == b'hello'

# Names of buckets are unique.
refused('BucketAlreadyOwnedByYou', s3.create_bucket, Bucket='my-bucket')
refused('BucketAlreadyExists', other.create_bucket, Bucket='my-bucket')
refused('InvalidBucketName', s3.create_bucket, Bucket='My_Bucket')
assert names(s3.list_buckets(), 'Buckets', 'Name') == ['my-bucket'] and names(other.list_buckets(), 'Buckets', 'Name') == []

# Keys are any UTF-8, and a file may have the name of a folder.
odd = ['a', 'a/b', 'a//b', 'a/', '/lead', 'ä ö+&?%23#.txt', '日本/語', '..', '../x', '../../x', 'a/../a', 'a/.', '%61', 'tab\tand\nline', 'x' * 1024, 'é' * 512]
for key in odd:
    s3.put_object(Bucket='my-bucket', Key=key, Body=key.encode())
for key in odd:
    assert read(Key=key) == key.encode(), key
assert names(s3.list_objects_v2(Bucket='my-bucket')) == sorted(odd + ['example.txt'], key=str.encode)
refused('KeyTooLongError', s3.put_object, Bucket='my-bucket', Key='x' * 1025, Body=b'')
refused('NoSuchKey', s3.get_object, Bucket='my-bucket', Key='nothing')
refused('NoSuchBucket', s3.list_objects_v2, Bucket='no-bucket')

# Lists have prefixes, delimiters and pages, in both versions.
for i in range(25):
    s3.put_object(Bucket='my-bucket', Key=f'list/{i // 5}/{i}', Body=b'x')
for version in ('list_objects', 'list_objects_v2', 'list_object_versions'):
    what = 'Versions' if version == 'list_object_versions' else 'Contents'
    pages = list(s3.get_paginator(version).paginate(Bucket='my-bucket', Prefix='list/', PaginationConfig={'PageSize': 4}))
    assert len(pages) == 7 and len(sum((names(p, what) for p in pages), [])) == 25, version
    pages = list(s3.get_paginator(version).paginate(Bucket='my-bucket', Prefix='list/', Delimiter='/', PaginationConfig={'PageSize': 2}))
    assert sum((names(p, 'CommonPrefixes', 'Prefix') for p in pages), []) == [f'list/{i}/' for i in range(5)], version
assert names(s3.list_objects_v2(Bucket='my-bucket', Prefix='list/', StartAfter='list/4/23')) == ['list/4/24']
assert names(s3.list_objects(Bucket='my-bucket', Delimiter='/', Marker='a/'))[0] == 'example.txt'
assert {v['VersionId'] for v in s3.list_object_versions(Bucket='my-bucket')['Versions']} == {'null'}

# Ranges and conditions.
etag = s3.head_object(Bucket='my-bucket', Key='example.txt')['ETag']
part = s3.get_object(Bucket='my-bucket', Key='example.txt', Range='bytes=1-3')
assert part['Body'].read() == b'ell' and part['ContentRange'] == 'bytes 1-3/5' and part['ResponseMetadata']['HTTPStatusCode'] == 206
assert read(Key='example.txt', Range='bytes=-2') == b'lo' and read(Key='example.txt', IfMatch=etag) == b'hello'
refused('InvalidRange', s3.get_object, Bucket='my-bucket', Key='example.txt', Range='bytes=9-')
refused('304', s3.get_object, Bucket='my-bucket', Key='example.txt', IfNoneMatch=etag)
refused('PreconditionFailed', s3.get_object, Bucket='my-bucket', Key='example.txt', IfMatch='"other"')
refused('PreconditionFailed', s3.put_object, Bucket='my-bucket', Key='example.txt', Body=b'', IfNoneMatch='*')
refused('PreconditionFailed', s3.put_object, Bucket='my-bucket', Key='example.txt', Body=b'', IfMatch='"other"')
s3.put_object(Bucket='my-bucket', Key='example.txt', Body=b'hello!', IfMatch=etag)

# Metadata, headers, tags, and copies.
s3.put_object(Bucket='my-bucket', Key='one', Body=b'1', ContentType='text/x-one', CacheControl='no-cache', Metadata={'color': 'red'}, Tagging='k=v')
s3.copy_object(Bucket='my-bucket', Key='two', CopySource='my-bucket/one')
s3.copy_object(Bucket='my-bucket', Key='one', CopySource='my-bucket/one', MetadataDirective='REPLACE', Metadata={'color': 'blue'})
one, two = (s3.head_object(Bucket='my-bucket', Key=k) for k in ('one', 'two'))
assert (one['Metadata'], two['Metadata'], two['ContentType'], two['CacheControl'], two['ETag']) == ({'color': 'blue'}, {'color': 'red'}, 'text/x-one', 'no-cache', one['ETag'])
assert s3.get_object_tagging(Bucket='my-bucket', Key='two')['TagSet'] == [{'Key': 'k', 'Value': 'v'}]
s3.put_object_tagging(Bucket='my-bucket', Key='two', Tagging={'TagSet': [{'Key': 'a', 'Value': 'b'}]})
assert s3.get_object_tagging(Bucket='my-bucket', Key='two')['TagSet'] == [{'Key': 'a', 'Value': 'b'}]
s3.delete_object_tagging(Bucket='my-bucket', Key='two')
assert s3.get_object_tagging(Bucket='my-bucket', Key='two')['TagSet'] == []

# Uploads in parts, of all kinds of checksum.
big = os.urandom(5 << 20)
for more in ({}, {'ChecksumAlgorithm': 'CRC32'}, {'ChecksumAlgorithm': 'SHA256'}, {'ChecksumAlgorithm': 'CRC32', 'ChecksumType': 'FULL_OBJECT'}):
    upload = s3.create_multipart_upload(Bucket='my-bucket', Key='parts', **more)['UploadId']
    at = dict(Bucket='my-bucket', Key='parts', UploadId=upload)
    algorithm = {k: v for k, v in more.items() if k == 'ChecksumAlgorithm'}
    parts = [{'PartNumber': n, **{k: v for k, v in s3.upload_part(PartNumber=n, Body=body, **at, **algorithm).items() if k == 'ETag' or k.startswith('Checksum') and k != 'ChecksumType'}}
             for n, body in ((1, big), (3, b'end'))]
    assert names(s3.list_parts(**at), 'Parts', 'PartNumber') == [1, 3] and names(s3.list_multipart_uploads(Bucket='my-bucket'), 'Uploads') == ['parts']
    refused('InvalidPartOrder', s3.complete_multipart_upload, MultipartUpload={'Parts': parts[::-1]}, **at)
    refused('InvalidPart', s3.complete_multipart_upload, MultipartUpload={'Parts': [{'PartNumber': 2, 'ETag': parts[0]['ETag']}]}, **at)
    done = s3.complete_multipart_upload(MultipartUpload={'Parts': parts}, **at)
    assert done['ETag'].endswith('-2"') and read(Key='parts') == big + b'end'
    assert s3.complete_multipart_upload(MultipartUpload={'Parts': parts}, **at)['ETag'] == done['ETag'], 'a repetition'
    assert read(Key='parts', PartNumber=2) == b'end'
    first, last = (s3.get_object_attributes(Bucket='my-bucket', Key='parts', ObjectAttributes=['ObjectParts'], MaxParts=1, PartNumberMarker=n)['ObjectParts'] for n in (0, 1))
    assert (first['TotalPartsCount'], first['IsTruncated'], first['NextPartNumberMarker'], last['IsTruncated']) == (2, True, 1, False), first
    assert [(p['PartNumber'], p['Size']) for p in first['Parts'] + last['Parts']] == [(1, len(big)), (2, 3)]
    assert last['Parts'][0].get('ChecksumSHA256') == parts[1].get('ChecksumSHA256')
assert 'ObjectParts' not in s3.get_object_attributes(Bucket='my-bucket', Key='one', ObjectAttributes=['ObjectParts', 'ETag'])
upload = s3.create_multipart_upload(Bucket='my-bucket', Key='copied')['UploadId']
at = dict(Bucket='my-bucket', Key='copied', UploadId=upload)
copied = s3.upload_part_copy(PartNumber=1, CopySource='my-bucket/parts', CopySourceRange='bytes=10-19', **at)['CopyPartResult']['ETag']
s3.complete_multipart_upload(MultipartUpload={'Parts': [{'PartNumber': 1, 'ETag': copied}]}, **at)
assert read(Key='copied') == big[10:20]
upload = s3.create_multipart_upload(Bucket='my-bucket', Key='given up')['UploadId']
s3.abort_multipart_upload(Bucket='my-bucket', Key='given up', UploadId=upload)
refused('NoSuchUpload', s3.list_parts, Bucket='my-bucket', Key='given up', UploadId=upload)

# Links, signed in both ways.
for kind in ('s3', 's3v4'):
    signer = client(signature_version=kind)
    link = lambda call, **more: signer.generate_presigned_url(call, Params=dict(Bucket='my-bucket', Key='by link ü', **more))
    urllib.request.urlopen(urllib.request.Request(link('put_object'), data=b'sent', method='PUT', headers={'Content-Type': ''}))
    assert urllib.request.urlopen(link('get_object', ResponseContentType='text/x-mine')).headers['Content-Type'] == 'text/x-mine'
    try:
        urllib.request.urlopen(link('get_object').replace('link', 'l%69nk%20'))
        raise AssertionError('a link is good for another key')
    except urllib.error.HTTPError as e:
        assert e.code == 403, e

# An upload that breaks off leaves what was there, however its length is told.
for version in ('s3', 's3v4'):
    to = urllib.parse.urlsplit(client(signature_version=version).generate_presigned_url('put_object', {'Bucket': 'my-bucket', 'Key': 'one'}))
    for rest in ('Content-Length: 9000000\r\n\r\n' + 'x' * 100000, 'Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n'):
        with socket.create_connection((to.hostname, to.port)) as c:
            c.sendall(f'PUT {to.path}?{to.query} HTTP/1.1\r\nHost: {to.netloc}\r\n{rest}'.encode())
            c.shutdown(socket.SHUT_WR)
            status = c.makefile().readline()
        assert status.split()[1] in ('400', '411') and read(Key='one') == b'1', (version, rest[:20], status)

# Content is not looked into, and is never kept in clear text against the wish of its owner.
s3.put_object(Bucket='my-bucket', Key='form', Body=b'no form', ContentType='multipart/form-data; boundary=x')
assert read(Key='form') == b'no form'
refused('NotImplemented', s3.put_object, Bucket='my-bucket', Key='secret', Body=b'x', SSECustomerAlgorithm='AES256', SSECustomerKey='k' * 32)

# What caches and tools read in replies.
etag = s3.put_object(Bucket='my-bucket', Key='form', Body=b'', ContentEncoding='gzip,aws-chunked')['ETag']
assert s3.head_object(Bucket='my-bucket', Key='form')['ContentEncoding'] == 'gzip'
assert refused('304', read, Key='form', IfNoneMatch=etag)['HTTPHeaders']['etag'] == etag
assert s3.list_objects_v2(Bucket='my-bucket')['Prefix'] == s3.list_objects(Bucket='my-bucket')['Marker'] == ''
assert names(s3.get_object_acl(Bucket='my-bucket', Key='form'), 'Grants', 'Permission') == ['FULL_CONTROL']
refused('NoSuchKey', s3.get_object_acl, Bucket='my-bucket', Key='none such')
refused('MalformedXML', s3.delete_objects, Bucket='my-bucket', Delete={'Objects': [{'Key': 'form'}] * 1001})

# Others see nothing, until a policy lets them read; the owner may always do everything.
refused('AccessDenied', other.get_object, Bucket='my-bucket', Key='one')
refused('AccessDenied', stranger.get_object, Bucket='my-bucket', Key='one')
refused('AccessDenied', other.put_object, Bucket='my-bucket', Key='one', Body=b'')
other.create_bucket(Bucket='others')
refused('AccessDenied', other.copy_object, Bucket='others', Key='one', CopySource='my-bucket/one')
policy = '{"Version":"2012-10-17","Statement":[{"Effect":"%s","Principal":"*","Action":"s3:%s","Resource":["arn:aws:s3:::my-bucket/*"]}]}'
s3.put_bucket_policy(Bucket='my-bucket', Policy=policy % ('Allow', 'GetObject'))
assert stranger.get_object(Bucket='my-bucket', Key='one')['Body'].read() == b'1'
other.copy_object(Bucket='others', Key='one', CopySource='my-bucket/one')
refused('AccessDenied', stranger.list_objects_v2, Bucket='my-bucket')
refused('AccessDenied', stranger.put_object, Bucket='my-bucket', Key='one', Body=b'')
s3.put_bucket_policy(Bucket='my-bucket', Policy=policy % ('Deny', '*'))
refused('AccessDenied', stranger.get_object, Bucket='my-bucket', Key='one')

# Tools clean up by versions.
refused('BucketNotEmpty', s3.delete_bucket, Bucket='my-bucket')
boto3.resource('s3').Bucket('my-bucket').object_versions.delete()
s3.delete_bucket(Bucket='my-bucket')
assert names(s3.list_buckets(), 'Buckets', 'Name') == []
other.create_bucket(Bucket='my-bucket')

# Keys that are wrong.
refused('InvalidAccessKeyId', boto3.client('s3', aws_access_key_id='x' * 36, aws_secret_access_key='x').list_buckets)
refused('SignatureDoesNotMatch', boto3.client('s3', aws_access_key_id=os.environ['AWS_ACCESS_KEY_ID'], aws_secret_access_key='x').list_buckets)
print('fine')
