# Clients for two accounts, whose keys are in the environment, and for a stranger.
import os

import boto3
from botocore import UNSIGNED
from botocore.config import Config
from botocore.exceptions import ClientError


def client(**more):
    return boto3.client('s3', config=Config(retries={'total_max_attempts': 1}, **more))


s3 = client()
other = boto3.client('s3', aws_access_key_id=os.environ['OTHER_ACCESS_KEY_ID'], aws_secret_access_key=os.environ['OTHER_SECRET_ACCESS_KEY'])
stranger = client(signature_version=UNSIGNED)


def refused(code, call, *args, **kwargs):
    try:
        call(*args, **kwargs)
    except ClientError as e:
        assert e.response['Error']['Code'] == code, (code, e)
        return e.response['ResponseMetadata'] | e.response['Error']
    raise AssertionError(f'not refused with {code}')
