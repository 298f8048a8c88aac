"""Runs the real AWS provider against a mock of AWS (moto) on 127.0.0.1.

    real_provider.py PROVIDER

Prints one line of JSON with the environment for Terraform, and runs until its standard input is closed. One provider
process serves all commands, because its start takes seconds. The mock has none of the policies that AWS manages.
"""
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import uuid
from concurrent import futures
from xml.etree import ElementTree

import grpc

import mock_aws
from schema_provider import decode, field, fields

IMAGES = [
    ("136693071363", "debian-12-amd64-1", "x86_64"),
    ("136693071363", "debian-12-arm64-1", "arm64"),
    ("136693071363", "debian-13-amd64-1", "x86_64"),
    ("099720109477", "ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-amd64-server-1", "x86_64"),
]


def image(number, owner, name, architecture):
    return {
        "ami_id": f"ami-{number:017}", "owner_id": owner, "name": name, "description": name, "architecture": architecture,
        "public": True, "state": "available", "root_device_type": "ebs", "root_device_name": "/dev/xvda",
    }


def after(owner, name):
    """Calls the decorated function after a method, with the object, the result and the arguments."""
    def decorate(correct):
        method = getattr(owner, name)

        def corrected(self, *arguments, **named):
            result = method(self, *arguments, **named)
            correct(self, result, *arguments, **named)
            return result

        setattr(owner, name, corrected)
    return decorate


def correct_mock():
    """Makes the mock answer as AWS does, where the provider would otherwise plan a change or fail."""
    from moto.ec2.models.elastic_network_interfaces import NetworkInterface
    from moto.ec2.models.instances import Instance, InstanceBackend
    from moto.ec2.models.security_groups import SecurityGroupRule
    from moto.elb.models import FakeListener, LoadBalancer
    from moto.iam.access_control import PermissionResult
    from moto.rds.models import DBInstance, DBParameterGroup
    from moto.route53.models import Route53Backend
    from moto.route53.responses import Route53
    from moto.s3.models import FakeBucket
    from moto.s3.responses import S3Response

    LoadBalancer.canonical_hosted_zone_name_id = "ZMOCK"
    # The tests end TLS at the load balancer.
    FakeListener.instance_protocol = property(lambda own: "HTTP" if "HTTP" in own.protocol.upper() else "TCP")
    SecurityGroupRule.description = property(lambda own: (own.ip_range or own.source_group).get("Description"))
    # The provider takes even an empty association for a public address.
    association = NetworkInterface.association.fget
    NetworkInterface.association = property(lambda own: association(own) if own.public_ip else None)
    # A zone with a VPC is private.
    flag = Route53._get_bool_param
    Route53._get_bool_param = lambda own, name, *rest, **named: (
        "<VPC>" in str(own.body) if name.endswith("PrivateZone") else flag(own, name, *rest, **named))

    # The mock refuses to create a record that is in its journal, also after the record's deletion.
    @after(Route53Backend, "change_resource_record_sets")
    def forget_deleted_records(backend: Route53Backend, _: None, zone_id: str, *__: object) -> None:
        zone = backend.get_hosted_zone(zone_id)
        names = {record.name.rstrip(".") for record in zone.rrsets}
        zone.rr_changes[:] = [one for one in zone.rr_changes if one["ResourceRecordSet"]["Name"].rstrip(".") in names]

    @after(InstanceBackend, "run_instances")
    def report_groups(_backend, reservation, *_, **__):
        for instance in reservation.instances:
            instance.security_groups = instance.security_groups or list(instance.nics[0].group_set)

    @after(Instance, "terminate")
    def free_address(instance, *_, **__):
        instance.ec2_backend.get_subnet(instance.subnet_id).del_subnet_ip(instance.private_ip)

    # The provider sends the tags with CreateBucket, where the mock ignores them.
    @after(S3Response, "_bucket_response_put")
    def keep_tags(response, *_, **__):
        if response.body and b"<CreateBucketConfiguration" in response.body:
            tags = ElementTree.fromstring(response.body).findall("{*}Tags/{*}Tag")
            response.backend.put_bucket_tagging(response.bucket_name, {tag.findtext("{*}Key"): tag.findtext("{*}Value") for tag in tags})

    # The mock has no TLS, which the bucket's policy requires.
    FakeBucket.get_permission = lambda *_: PermissionResult.NEUTRAL

    @after(DBInstance, "__init__")
    def assign_own_id(database, *_, **__):
        database.dbi_resource_id = "db-" + uuid.uuid4().hex[:26].upper()

    @after(DBParameterGroup, "update_parameters")
    def report_source(group, *_, **__):
        for parameter in group.parameters.values():
            parameter["Source"] = "user"


def complete_caches():
    """The mock of ElastiCache lacks the members of a replication group, and the groups of users."""
    from moto.core.responses import ActionResult
    from moto.elasticache.models import ElastiCacheBackend
    from moto.elasticache.responses import ElastiCacheResponse

    @after(ElastiCacheBackend, "create_replication_group")
    def add_members(backend, cache, **asked):
        cache.member_clusters = [f"{cache.replication_group_id}-00{number + 1}" for number in range(asked["num_cache_clusters"])]
        for name in cache.member_clusters:
            backend.cache_clusters[name] = {
                "CacheClusterId": name, "CacheClusterStatus": "available", "CacheNodeType": cache.cache_node_type,
                "Engine": cache.engine, "EngineVersion": cache.engine_version + ".0",
                "CacheParameterGroup": {"CacheParameterGroupName": cache.cache_parameter_group_name},
                "CacheSubnetGroupName": cache.cache_subnet_group_name,
                "SecurityGroups": [{"SecurityGroupId": one} for one in cache.security_group_ids],
                "AutoMinorVersionUpgrade": cache.auto_minor_version_upgrade,
                "AtRestEncryptionEnabled": cache.at_rest_encryption_enabled, "TransitEncryptionEnabled": cache.transit_encryption_enabled,
            }

    groups = {}

    def create(response):
        group = response._get_params()
        name = group["UserGroupId"]
        arn = f"arn:aws:elasticache:{response.region}:{response.current_account}:usergroup:{name}"
        response.elasticache_backend.arn_regex = re.compile("arn:aws:elasticache:")
        response.elasticache_backend.add_tags_to_resource(arn, group.get("Tags", []))
        groups[name] = group | {"ARN": arn, "Status": "active"}
        return ActionResult(groups[name])

    ElastiCacheResponse.create_user_group = create
    ElastiCacheResponse.describe_user_groups = lambda own: ActionResult({"UserGroups": [groups[own._get_param("UserGroupId")]]})


def run_calls_once():
    """Answers the retry of a successful call with the first response.

    The provider's SDK sometimes loses a response and retries, also a call that creates something:
    https://github.com/aws/aws-sdk-go-v2/issues/2737
    """
    from moto.server import DomainDispatcherApplication
    from werkzeug import Response

    dispatch = DomainDispatcherApplication.__call__
    responses, lock = {}, threading.Lock()

    def respond(application, request, start_response):
        call = request.get("HTTP_AMZ_SDK_INVOCATION_ID")
        # A retry can arrive while the first attempt still runs.
        with lock:
            response = responses.get(call) or Response.from_app(functools.partial(dispatch, application), request, buffered=True)
            if call and response.status_code < 300:
                responses[call] = response
        return response(request, start_response)

    DomainDispatcherApplication.__call__ = respond


def record_calls(path):
    """Writes the IAM action of each call into a file, with its password. The names of REST calls, such as those of S3, are not in the request."""
    from moto.core.responses import BaseResponse

    calls = open(path, "ab", buffering=0)

    @after(BaseResponse, "setup_class")
    def record(response, *_, **__):
        scope = response.headers.get("Authorization", "").split("/")
        action = response.querystring.get("Action", [response.headers.get("X-Amz-Target", "").rpartition(".")[2]])[0]
        if action and len(scope) > 3:
            words = [f"{scope[3]}:{action}", *map(repr, response.querystring.get("Passwords.member.1", []))]
            calls.write(f"{' '.join(words)}\n".encode())


class Relay(grpc.GenericRpcHandler):
    """Passes Terraform's calls to the provider, but leaves the types that no template names out of the schema.

    Each command asks for the schema, and the whole one costs both programs seconds.
    """

    # The fields of the answer with resources, data sources, ephemeral resources, lists and actions.
    TYPES = (2, 3, 8, 9, 11)

    def __init__(self, socket: str) -> None:
        self.provider = grpc.insecure_channel(f"unix:{socket}", [("grpc.max_receive_message_length", -1)])
        here = pathlib.Path(__file__).resolve().parent
        files = [*here.parents[2].glob("templates/**/*.tf.j2"), here / "company.tf", here / "aws-provider-schema.json"]
        used = {name for file in files for name in re.findall(rb"aws_\w+", file.read_bytes())}
        whole = self.provider.unary_unary("/tfplugin5.Provider/GetSchema")(b"")
        self.schema = b"".join(field(number, value) for number, value in fields(whole)
                               if number not in self.TYPES or decode(value)[1] in used)

    def service(self, call: grpc.HandlerCallDetails) -> grpc.RpcMethodHandler | None:
        # The other calls are optional streams without an end, and each would keep a thread.
        if not call.method.startswith("/tfplugin5.Provider/"):
            return None
        return grpc.unary_unary_rpc_method_handler(lambda request, _: (
            self.schema if call.method.endswith("/GetSchema") else self.provider.unary_unary(call.method)(request)))


def serve(provider, folder):
    images = os.path.join(folder, "images.json")
    with open(images, "w") as file:
        json.dump([image(number, *row) for number, row in enumerate(IMAGES)], file)
    # moto reads these when it is imported.
    os.environ.update(MOTO_AMIS_PATH=images, AWS_EC2_METADATA_DISABLED="true", MOTO_ACM_VALIDATION_WAIT="0")
    url = mock_aws.start()
    correct_mock()
    complete_caches()
    run_calls_once()
    record_calls(os.path.join(folder, "calls"))
    # The proxy catches every request that ignores the endpoint, so that none leaves this machine.
    environment = {
        "AWS_ENDPOINT_URL": url, "HTTP_PROXY": url, "HTTPS_PROXY": url, "NO_PROXY": "127.0.0.1", "HOME": folder,
        "AWS_EC2_METADATA_DISABLED": "true", "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_MAX_ATTEMPTS": "2",
        "CALLS": os.path.join(folder, "calls"),
    }
    quiet = {name: "off" for name in ("TF_LOG_SDK", "TF_LOG_SDK_PROTO", "TF_LOG_PROVIDER_AWS")}
    # In this mode the provider does not pause before it asks for a status. It replays nothing: that code is only in its own tests.
    quick = {"VCR_MODE": "REPLAY_ONLY", "VCR_PATH": folder, "GOGC": "off", "GOMEMLIMIT": "1GiB"}
    process = subprocess.Popen([provider, "-debug"], env=environment | quiet | quick | {"TMPDIR": folder}, text=True,
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    try:
        line = next(line for line in process.stdout if "TF_REATTACH_PROVIDERS=" in line)
        reattach = json.loads(line.split("'")[1])
        address, = (own["Addr"] for own in reattach.values())
        # Terraform makes up to 30 calls at once, and some of them wait.
        relay = grpc.server(futures.ThreadPoolExecutor(64), [Relay(address["String"])])
        address["String"] = os.path.join(folder, "relay")
        relay.add_insecure_port(f"unix:{address['String']}")
        relay.start()
        print(json.dumps(environment | {"TF_REATTACH_PROVIDERS": json.dumps(reattach)}), flush=True)
        sys.stdin.read()
    finally:
        process.kill()
        process.wait()


with tempfile.TemporaryDirectory() as temporary:
    serve(sys.argv[1], temporary)
