# How others come in: canned ACLs, policies, and forms in browsers.
import http.client, json, os, urllib.parse

from clients import client, other, refused, s3, stranger

B = 'sharing'
at = dict(Bucket=B, Key='k')
s3.create_bucket(Bucket=B)
other.create_bucket(Bucket='elsewhere')


def public(**at):
    try:
        stranger.head_object(**at)
    except stranger.exceptions.ClientError:
        refused('AccessDenied', other.get_object, **at)
        refused('AccessDenied', other.copy_object, Bucket='elsewhere', Key='k', CopySource=at)
        return False
    return bool(other.get_object(**at)['Body'].read() and other.copy_object(Bucket='elsewhere', Key='k', CopySource=at))


def policy(*statements):
    s3.put_bucket_policy(Bucket=B, Policy=json.dumps({'Version': '2012-10-17', 'Statement': [{'Resource': f'arn:aws:s3:::{B}/*'} | s for s in statements]}))


# An object is public until it is replaced or made private, and only to be read.
s3.put_object(Body=b'x', ACL='public-read', **at)
assert public(**at) and [g['Grantee']['Type'] for g in s3.get_object_acl(**at)['Grants']] == ['Group', 'CanonicalUser']
assert stranger.get_object(VersionId='null', **at)['Body'].read() == b'x'
for who in (stranger, other):
    assert who.get_object_attributes(ObjectAttributes=['ObjectSize'], **at)['ObjectSize'] == 1
    for call in (who.delete_object, who.put_object, who.get_object_acl, who.get_object_tagging):
        refused('AccessDenied', call, **at)
    refused('AccessDenied', who.put_object_acl, ACL='private', **at)
    refused('AccessDenied', who.list_objects_v2, Bucket=B)
s3.copy_object(Bucket=B, Key='copy', CopySource=at)
assert not public(Bucket=B, Key='copy') and not public(Bucket=B, Key='none')
s3.put_object(Body=b'x', **at)
assert not public(**at)
s3.copy_object(CopySource=B + '/copy', ACL='public-read', **at)
assert public(**at)
s3.put_object_acl(ACL='private', **at)
assert not public(**at)
upload = dict(UploadId=s3.create_multipart_upload(ACL='public-read', **at)['UploadId'], **at)
s3.complete_multipart_upload(MultipartUpload={'Parts': [{'PartNumber': 1, 'ETag': s3.upload_part(PartNumber=1, Body=b'x', **upload)['ETag']}]}, **upload)
assert public(**at)
refused('NoSuchBucketPolicy', s3.get_bucket_policy, Bucket=B)
assert 'public-read-write' in refused('AccessControlListNotSupported', s3.put_object_acl, ACL='public-read-write', **at)['Message']

# A public bucket can be listed; its objects have their own ACLs.
s3.put_bucket_acl(Bucket=B, ACL='public-read')
assert stranger.list_objects_v2(Bucket=B)['KeyCount'] == other.list_objects_v2(Bucket=B)['KeyCount'] == 2 and not public(Bucket=B, Key='copy')
s3.put_bucket_acl(Bucket=B, ACL='private')
refused('AccessDenied', stranger.list_objects_v2, Bucket=B)
s3.create_bucket(Bucket='open', ACL='public-read')
stranger.head_bucket(Bucket='open')
s3.create_bucket(Bucket='closed', ObjectOwnership='BucketOwnerEnforced')
refused('AccessControlListNotSupported', s3.put_object, Bucket='closed', Key='k', ACL='public-read')
refused('AccessControlListNotSupported', s3.put_bucket_acl, Bucket='closed', ACL='public-read')

# A stranger does not get past a Deny by naming the object's only version.
policy({'Effect': 'Allow', 'Principal': '*', 'Action': 's3:*'}, {'Effect': 'Deny', 'Principal': '*', 'Action': ['s3:GetObject', 's3:DeleteObject']})
for call in (stranger.get_object, stranger.delete_object):
    refused('AccessDenied', call, VersionId='null', **at)
refused('AccessDenied', other.copy_object, Bucket='elsewhere', Key='k', CopySource=dict(VersionId='null', **at))
for who in (stranger, other):
    refused('AccessDenied', who.get_object_attributes, ObjectAttributes=['ETag'], **at)
policy({'Effect': 'Allow', 'Principal': '*', 'Action': 's3:*'}, {'Effect': 'Deny', 'Principal': '*', 'Action': 's3:*', 'Condition': {'Null': {'s3:VersionId': 'false'}}})
refused('AccessDenied', stranger.get_object, VersionId='null', **at)
assert public(**at) and s3.head_object(VersionId='', **at)['ContentLength'] == 1

# Headers in CORS rules may have wildcards.
rule = {'AllowedOrigins': ['*'], 'AllowedMethods': ['GET'], 'AllowedHeaders': ['*-*'], 'ExposeHeaders': ['*']}
s3.put_bucket_cors(Bucket='open', CORSConfiguration={'CORSRules': [rule]})
assert s3.get_bucket_cors(Bucket='open')['CORSRules'] == [rule]
refused('InvalidRequest', s3.put_bucket_cors, Bucket='open', CORSConfiguration={'CORSRules': [rule | {'ExposeHeaders': ['a b']}]})
for who in (stranger, other):
    refused('AccessDenied', who.put_bucket_cors, Bucket='open', CORSConfiguration={'CORSRules': [rule]})

# A Deny wins over an ACL, and the right to write is not the right to publish.
policy({'Effect': 'Deny', 'Principal': '*', 'Action': 's3:GetObject'}, {'Effect': 'Allow', 'Principal': '*', 'Action': 's3:PutObject', 'Resource': f'arn:aws:s3:::{B}/inbox/*'})
assert not public(**at)
for who in (stranger, other):
    who.put_object(Bucket=B, Key='inbox/k')
    refused('AccessDenied', who.put_object, Bucket=B, Key='inbox/k', ACL='public-read')
for name, statement in {
    'NotPrincipal': {'Effect': 'Allow', 'NotPrincipal': {'AWS': '*'}, 'Action': 's3:GetObject'},
    'NotAction': {'Effect': 'Deny', 'Principal': '*', 'NotAction': 's3:GetObject'},
    'aws:userid': {'Effect': 'Deny', 'Principal': '*', 'Action': 's3:GetObject', 'Condition': {'StringEquals': {'aws:userid': 'x'}}},
}.items():
    assert name in refused('MalformedPolicy', policy, statement)['Message']

# A presigned URL publishes only if it was signed to.
for acl, more, status in (('private', '&X-AMZ-ACL=public-read', 403), ('public-read', '', 200)) * 5:
    url = urllib.parse.urlsplit(client(signature_version='s3').generate_presigned_url('put_object', dict(Bucket='open', Key='k', ACL=acl)))
    c = http.client.HTTPConnection(url.netloc)
    c.request('PUT', f'{url.path}?{url.query}{more}', b'x')
    assert c.getresponse().status == status, acl
assert public(Bucket='open', Key='k')


def post(fields, content=b'content', after={'submit': 'Upload'}, headers={}, short=0):
    field = lambda name, value, more='': f'--b\r\nContent-Disposition: form-data; name="{name}"{more}\r\n\r\n'.encode() + value + b'\r\n'
    text = lambda fields: b''.join(field(name, value.encode()) for name, value in fields.items())
    body = text(fields) + field('file', content, '; filename="ü.txt"') + text(after) + b'--b--\r\n'
    c = http.client.HTTPConnection(urllib.parse.urlsplit(os.environ['AWS_ENDPOINT_URL']).netloc)
    c.request('POST', '/' + B, body[:len(body) - short], {'Content-Type': 'multipart/form-data; boundary=b'} | headers)
    reply = c.getresponse()
    reply.text = reply.read().decode()
    return reply


# A form without a signature may do what anyone may.
assert (post({'key': 'inbox/form'}).status, post({'key': 'form'}).status, post({'key': 'inbox/form', 'acl': 'public-read'}).status) == (204, 403, 403)
assert post({'key': 'inbox/form', 'x-ignore-a': 'x' * 70000}).status == 400
s3.delete_bucket_policy(Bucket=B)

for version in ('s3', 's3v4'):
    def form(fields={}, *conditions, expires=600):
        conditions = [{name: value} for name, value in fields.items()] + list(conditions)
        return client(signature_version=version).generate_presigned_post(B, version + '/${filename}', dict(fields), conditions, expires)['fields']

    at = dict(Bucket=B, Key=version + '/ü.txt')
    sized = form({}, ['content-length-range', 2, 7])
    typed = form({}, ['starts-with', '$Content-Type', 'image/'])
    for status, word, reply in (
        (400, 'EntityTooLarge', post(sized, b'x' * 8)), (400, 'EntityTooSmall', post(sized, b'x')),
        (403, 'Condition failed', post(sized | {'key': 'elsewhere'})), (403, 'Condition failed', post(typed | {'Content-Type': 'text/html'})),
        (403, 'acl', post(sized | {'acl': 'public-read'})), (403, 'expired', post(form(expires=-1))),
        (403, 'SignatureDoesNotMatch', post(sized | {'policy': typed['policy']})), (400, 'MalformedPOSTRequest', post(sized, after={}, short=9)),
        (501, 'encryption', post(form({'x-amz-server-side-encryption': 'aws:kms'}))), (400, 'before', post(sized, after={'x-amz-object-lock-mode': 'COMPLIANCE'})),
        (400, 'BadDigest', post(form({'x-amz-checksum-crc32': 'AAAAAQ=='}))), (400, 'BadDigest', post(form({'Content-MD5': 'A' * 22 + '=='}))),
    ):
        assert reply.status == status and word in reply.text, (version, word, reply.status, reply.text)
    refused('404', s3.head_object, **at)
    assert post(sized, headers={'x-amz-acl': 'public-read'}).status == 204 and s3.get_object(**at)['Body'].read() == b'content' and not public(**at)
    assert post(sized, headers={'If-None-Match': '*'}).status == post(form({'If-None-Match': '*'})).status == 412
    big = os.urandom(1 << 20)
    reply = post(form({'acl': 'public-read', 'Content-Type': 'image/png', 'x-amz-meta-color': 'red', 'success_action_status': '201'}), big)
    got = stranger.get_object(**at)
    assert reply.status == 201 and f'<Key>{at["Key"]}</Key>' in reply.text, reply.text
    assert (got['Body'].read(), got['ContentType'], got['Metadata'], got['ETag']) == (big, 'image/png', {'color': 'red'}, reply.headers['ETag'])
    reply = post(form({'success_action_redirect': 'https://example.org/done?a=1'}))
    assert reply.status == 303 and reply.headers['Location'].startswith(f'https://example.org/done?a=1&bucket={B}&key='), reply.headers
