//! Keys of Compose, Terraform, Kubernetes and Swarm files, and their equivalents in a topology file.
//!
//! Sources: the Compose Specification; the resources of Terraform's AWS provider (`aws_instance`, `aws_security_group`,
//! `aws_db_instance`, `aws_elb`, `aws_subnet`, `aws_vpc`); the Kubernetes API reference (`Deployment`, `Container`,
//! `Probe`).

use crate::document::compose::{CONFIGS, NO_EQUIVALENT, SERVICE_KEYS, Support};

/// The equivalent of another tool's key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Foreign {
    /// A key that takes the same values.
    Key(&'static str),
    /// Advice for a key that has no direct equivalent.
    Help(&'static str),
}

use Foreign::{Help, Key};

/// Looks up another tool's key for the type `type_name`. Ignores letter case and word separators.
pub(super) fn of(type_name: &str, key: &str) -> Option<Foreign> {
    fn letters(key: &str) -> impl Iterator<Item = char> {
        key.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase())
    }
    let (_, rows) = TYPES.iter().find(|(name, _)| *name == type_name)?;
    let is_key = |word: &str| letters(word).eq(letters(key));
    if type_name == "Service"
        && let Some(row) = SERVICE_KEYS.iter().find(|row| is_key(row.name))
    {
        return match row.support {
            Support::Same => None,
            Support::Renamed(own) => Some(Key(own)),
            Support::Converted(help) | Support::Ignored(help) | Support::Unsupported(help) => {
                Some(Help(help))
            }
        };
    }
    rows.iter().find(|(words, _)| words.split(' ').any(is_key)).map(|(_, foreign)| *foreign)
}

type Rows = &'static [(&'static str, Foreign)];

const TYPES: &[(&str, Rows)] = &[
    ("Document", DOCUMENT),
    ("Network", NETWORK),
    ("Subnet", SUBNET),
    ("Bridge", BRIDGE),
    ("Pool", POOL),
    ("Host", HOST),
    ("External", EXTERNAL),
    ("SecurityGroup", SECURITY_GROUP),
    ("InboundRule", INBOUND_RULE),
    ("OutboundRule", OUTBOUND_RULE),
    ("Database", DATABASE),
    ("LoadBalancer", LOAD_BALANCER),
    ("Listener", LISTENER),
    ("Service", SERVICE),
    ("Tunnel", TUNNEL),
    ("ConfigFile", CONFIG_FILE),
    ("Logging", LOGGING),
    ("SecretFile", SECRET_FILE),
    ("Registry", &[("username", Key("user")), ("token", Key("password"))]),
    ("Health", HEALTH),
    ("Backup", BACKUP),
    (
        "Backups",
        &[
            ("destination target repository bucket", Key("to")),
            ("retention retain", Key("keep")),
            (
                "schedule cron volumes services",
                Help(
                    "write it in each service with data: `backup: daily` for a database, `backup: {schedule: daily, copy: stopped}` for other files",
                ),
            ),
        ],
    ),
    (
        "Alerts",
        &[
            (
                "slack discord mattermost teams url",
                Help("write `webhook: {secret: HOOK}`, and put the URL into that secret"),
            ),
            (
                "email mail smtp",
                Help("alerts go only to a chat or another receiver of HTTP: write `webhook: {secret: HOOK}`"),
            ),
        ],
    ),
    (
        "DataDisk",
        &[
            ("path mount_point", Key("mount")),
            KMS_KEY,
            (
                "type encrypted filesystem",
                Help("remove the key: a data disk is an encrypted gp3 volume with ext4"),
            ),
        ],
    ),
];

const OWN_TERRAFORM: Foreign = Help(
    "this is not supported: write the resource in a .tf file of your own beside the rendered ones. The outputs have the ids",
);
const OVERRIDE: Foreign = Help(concat!(
    "this setting is not supported: set it in a file NAME_override.tf beside the rendered Terraform. See ",
    env!("CARGO_PKG_REPOSITORY"),
    "/blob/main/docs/aws/cluster.md#apply"
));
const KMS_KEY: (&str, Foreign) = (
    "kms kms_key kms_key_id kms_key_arn kms_key_alias encryption_key",
    Help("write `kms-key` under `network`, for all disks and databases"),
);
const ACCOUNT: (&str, Foreign) = (
    "account account_id aws_account aws_account_id allowed_account_ids profile aws_profile assume_role role_arn",
    Help(concat!(
        "your credentials select the account: set `allowed_account_ids`, `profile` or `assume_role` in provider_override.tf. See ",
        env!("CARGO_PKG_REPOSITORY"),
        "/blob/main/docs/aws/cluster.md#apply"
    )),
);
const TAGS: Foreign =
    Help("only pools have `tags`. The Terraform variable `tags` sets tags on all resources");
const ACME: Foreign = Help(
    "a `domain` gets its certificate from Let's Encrypt. For another authority, write `acme: URL` at the top of the file",
);
const DOMAIN: Foreign = Help(
    "write it in a service, or in a listener: `{listen: 443/https, forward: 80/http, domain: shop.example.com}`",
);

const CDN: Foreign = Help(
    "list all ranges of the CDN under `endpoints`, as `cdn: {addresses: [RANGE, …]}` without `traffic-to`, and name it for all sites: \
     `load-balancers: {sites: {behind: cdn}}`. For a tunnel, name its service",
);
const JOBS: (&str, Foreign) = (
    "jobs crons cron_jobs tasks",
    Help(
        "write each job as an entry of `services`, with its image, its `command`, and `job: true` or a `schedule` such as `daily`",
    ),
);
const MIGRATION: (&str, Foreign) = (
    "migrate migration migrations pre_deploy before_deploy release release_command hooks",
    Help(
        "for a migration, add the service `migrate: {image: …, command: …, job: true, scale: 1}` with the application's `environment` and `traffic-to`. Name it under `after` in the application",
    ),
);
const TIME_ZONE: (&str, Foreign) = (
    "timezone time_zone tz cron_tz",
    Help(
        "write the zone into the schedule: `schedule: \"CRON_TZ=Europe/Berlin 30 2 * * *\"`. Most images take theirs from the variable `TZ`",
    ),
);

const DOCUMENT: Rows = &[
    JOBS,
    MIGRATION,
    TIME_ZONE,
    ("cdn cloudflare behind trusted_proxies", CDN),
    ("tls ssl lets_encrypt", ACME),
    MESH,
    ("envs stages overrides", Key("environments")),
    ACCOUNT,
    (
        "include includes import imports extends variables vars",
        Help(
            "includes and variables are not supported: share values with YAML anchors, and write what differs under `environments`",
        ),
    ),
    ("domain domains dns route53 certificates acm", DOMAIN),
    (
        "buckets s3",
        Help(
            "creating buckets is not supported: create one yourself, and name it in a pool: `access: {write-buckets: NAME}`",
        ),
    ),
    ("alarms queues sqs sns cloudfront waf efs", OWN_TERRAFORM),
    ("backend", Help("write the backend into a file backend.tf beside the rendered Terraform")),
    ("tags", TAGS),
    ("version", Help("remove the key: a topology file has no version")),
    ("containers workloads deployments", Key("services")),
    ("hosts machines servers instances pools node_pools", Key("nodes")),
    ("vpc", Key("network")),
    ("service app", Key("name")),
    (
        "accessories",
        Help(
            "move these entries under `services`; an accessory's `placement` is the name of its host under `nodes`, and `listen` its container's port. \
             `directories` are `volumes`, each with a different name or path. \
             Write `env` as `environment: {NAME: VALUE, OTHER: {secret: OTHER}}`, and name the accessory under `traffic-to` in its clients",
        ),
    ),
    (
        "image env builder proxy",
        Help(
            "write it in each service, as `image`, `environment`, `build`, or `domain` with `listen` and `health`",
        ),
    ),
    (
        "registry",
        Help(
            "write `registries: {ghcr.io: {user: NAME, password: {secret: REGISTRY_TOKEN}}}`, with your registry's host. \
             Images from `build` need no registry",
        ),
    ),
    (
        "ssh",
        Help("write the login in each entry of `hosts`: `{address: 203.0.113.17, ssh: deploy@203.0.113.17}`"),
    ),
    (
        "networks",
        Help(
            "remove an overlay, and give each client `traffic-to: SERVICE`, which works across nodes. \
             Write Docker's local networks under `bridges`, and the network of the nodes as `network: {name: …, cidr: …, subnets: …}`",
        ),
    ),
    ("subnets", Help("move the subnets into the network: `network: {subnets: …}`")),
    ("provider cloud", Help("set the provider in the network: `network: {provider: aws}`")),
    ("region", Help("write the zone of each subnet: `zone: eu-central-1a`")),
    (
        "volumes",
        Help(
            "write each volume in the services that use it, as in `volumes: data:/data`, and remove this key",
        ),
    ),
    ("aliases", Help("write them in their service: `commands: {console: bin/rails console}`")),
    ("asset_path", Help("write it as `assets` in the service with the `domain`")),
    ("defaults", Help("write `x-defaults: &defaults {…}`, and `<<: *defaults` in each pool or service")),
    (
        "secrets",
        Help(
            "remove the key; in a service, write `secrets: [NAME]`, or `{secret: NAME}` as the value of a variable. \
             `deploy --secrets FILE` takes the values",
        ),
    ),
    ("configs", Help("write the file in the service: `files: [{path: /etc/app.conf, source: app.conf}]`")),
    (
        "firewall firewall_rules ingress egress",
        Help("write the rules in a group: `security-groups: {web: {inbound: …}}`"),
    ),
    ("rds db caches elasticache", Key("databases")),
    ("elb lb alb nlb", Key("load-balancers")),
    (
        "apiVersion kind metadata spec",
        Help("Kubernetes manifests cannot be read; `rancher-gen init` writes a topology file to start from"),
    ),
    (
        "resource data variable locals module output terraform",
        Help("Terraform files cannot be read; `rancher-gen init` writes a topology file to start from"),
    ),
];

const MESH: (&str, Foreign) = (
    "wireguard encrypted encryption",
    Help("write `mesh: wireguard` at the top of the file. Rented servers need no `network`"),
);

const NETWORK: Rows = &[
    ("mesh", Help("move `mesh` to the top level of the file")),
    MESH,
    ("vpc_id vpc", Key("id")),
    ACCOUNT,
    ("name_prefix prefix", Help("write `unique-names: true`, or set the Terraform variable `name_prefix`")),
    ("flow_logs ipv6 ipv6_cidr_block peering transit_gateway vpn network_acls", OWN_TERRAFORM),
    ("cidr_block address_space ip_range range subnet_cidr", Key("cidr")),
    (
        "region availability_zone availability_zones azs",
        Help("write the zone of each subnet: `zone: eu-central-1a`"),
    ),
    (
        "driver ipam external",
        Help("remove the key: `network` describes the network of the nodes, not a Docker network"),
    ),
    ("enable_dns_hostnames enable_dns_support", Help("remove the key: the rendered Terraform enables both")),
    ("tags", TAGS),
];

const SUBNET: Rows = &[
    ("cidr_block address_prefix ip_range range", Key("cidr")),
    ("availability_zone az", Key("zone")),
    ("map_public_ip_on_launch", Help("set this in the pool under `nodes`: `public-address: true`")),
    ("subnet_id", Key("id")),
    ("vpc_id", Help("write the id of an existing VPC in the network: `network: {id: vpc-…}`")),
    ("tags", TAGS),
];

const POOL: Rows = &[
    KMS_KEY,
    (
        "user username login ssh_user remote_user ansible_user",
        Help(
            "pass `--user NAME` to `deploy`, or write the login in each host: `{address: 203.0.113.17, ssh: NAME@203.0.113.17}`",
        ),
    ),
    (
        "ssh",
        Help(
            "write a port as `ssh-port: 2222`, and the login in each host: `{address: 203.0.113.17, ssh: NAME@203.0.113.17}`",
        ),
    ),
    ("arch architecture", Help("remove the key: `deploy` asks each node for its architecture")),
    ("replicas size desired_capacity number quantity", Key("count")),
    (
        "ami image source_image operating_system distribution platform",
        Help("write the operating system: `os: debian-13`"),
    ),
    (
        "docker docker_version container_runtime runtime",
        Help("write product and version: `engine: docker-29`"),
    ),
    ("machine_type instance_class server_type flavor vm_size", Key("instance-type")),
    ("security_groups vpc_security_group_ids security_group_ids", Key("groups")),
    ("associate_public_ip_address public_ip", Key("public-address")),
    ("root_block_device volume_size disk_size disk", Help("write the size in GiB: `root-volume: 50`")),
    (
        "ip ip_address address addresses private_ip subnet subnets subnet_id",
        Help(
            "list the servers as `hosts: {NAME: 203.0.113.17}`, or write `count` and `first-address: 10.0.1.10`",
        ),
    ),
    (
        "cmd command env options proxy",
        Help(
            "a pool has only machines: write this in an entry of `services` that names the pool as its `placement`",
        ),
    ),
    ("network_interface nic", Key("interfaces")),
    ("key_name key_pair", Help("set the Terraform variable `key_pair`")),
    (
        "user_data cloud_init",
        Help(
            "own user data is not supported: write a service with `run` and `job: true`, or use your own image in `image_ids`",
        ),
    ),
    (
        "labels taints",
        Help("nodes have no labels: choose them with `placement` in a service. For AWS, write `tags`"),
    ),
    (
        "volumes disks data_disks data_volume data_volumes ebs ebs_volumes ebs_block_device",
        Help("a node can have one data disk: write `data-disk: {size: 100, mount: /srv}`"),
    ),
    (
        "autoscaling min_size max_size min max spot",
        Help(
            "autoscaling and Spot Instances are not supported, because each node has a fixed address. Change `count`",
        ),
    ),
    (
        "iam_instance_profile iam_role role policies",
        Help("write `access: {}`, and attach your policies to the role in the output `pool_roles`"),
    ),
];

const HOST: Rows = &[
    ("private private_ip private_address internal", Key("address")),
    (
        "ip ipv4",
        Help(
            "write `address: …` for the address that the other nodes connect to. If that is a private one, add `public`",
        ),
    ),
    ("public_ip public_address external", Key("public")),
    (
        "user username ssh_user port ssh_port",
        Help("write the whole destination: `ssh: \"ssh://USER@ADDRESS:PORT\"`"),
    ),
];

const EXTERNAL: Rows = &[
    ("address cidr cidrs cidr_blocks ip ips range ranges networks", Key("addresses")),
    ("hostname dns domain fqdn", Key("host")),
    ("port listen", Key("ports")),
];

const SECURITY_GROUP: Rows = &[
    ("ingress rules ingress_rules allow_in", Key("inbound")),
    ("egress egress_rules allow_out", Key("outbound")),
    ("description", Key("title")),
    ("group_id security_group_id", Key("id")),
    ("tags", TAGS),
    ("name vpc_id", Help("remove the key: a group is named after its key under `security-groups`")),
];

const PORTS: Foreign = Help("write ports and protocol as one value: `port: 8000-8100/tcp`");

const INBOUND_RULE: Rows = &[
    ("ports", Key("port")),
    ("from_port to_port protocol ip_protocol port_range", PORTS),
    (
        "cidr cidr_ip cidr_blocks ipv6_cidr_blocks cidr_ipv4 cidr_ipv6 source sources source_ranges",
        Key("from"),
    ),
    ("source_security_group_id referenced_security_group_id security_groups", Key("from")),
    ("self", Help("write `from: self`")),
    ("description comment", Key("purpose")),
];

const OUTBOUND_RULE: Rows = &[
    ("ports", Key("port")),
    ("from_port to_port protocol ip_protocol port_range", PORTS),
    ("cidr cidr_ip cidr_blocks ipv6_cidr_blocks cidr_ipv4 cidr_ipv6 destination destinations", Key("to")),
    ("source_security_group_id referenced_security_group_id security_groups", Key("to")),
    ("self", Help("write `to: self`")),
    ("description comment", Key("purpose")),
];

const DATABASE: Rows = &[
    KMS_KEY,
    ("max_allocated_storage", Key("max-storage")),
    ("iops performance_insights_enabled monitoring_interval", OVERRIDE),
    ("replicas read_replicas", OWN_TERRAFORM),
    ("tags", TAGS),
    ("version engine_version image", Help("write product and version: `engine: mysql-8.4`")),
    ("instance_class node_type", Key("instance-type")),
    ("allocated_storage disk_size", Key("storage")),
    ("multi_az multi_az_enabled automatic_failover_enabled", Key("standby")),
    ("backup_retention_period snapshot_retention_limit backups", Key("backup-days")),
    ("ssl transit_encryption_enabled", Key("tls")),
    ("storage_encrypted at_rest_encryption_enabled", Help("remove the key: storage is always encrypted")),
    ("security_groups vpc_security_group_ids", Key("groups")),
    ("db_subnet_group_name subnet_ids", Key("subnets")),
    ("host address endpoint", Key("observed-address")),
    ("auth_token requirepass", Key("password")),
    (
        "username db_name",
        Help(
            "AWS manages the administrator; for an application, write `users: {shop: {password: {secret: NAME}}}`",
        ),
    ),
];

const LOAD_BALANCER: Rows = &[
    ("acme lets_encrypt", ACME),
    ("domain domains zone dns certificate", DOMAIN),
    ("access_logs stickiness ip_address_type", OVERRIDE),
    (
        "clients basic_auth maintenance error_page response_headers compress sticky",
        Help("write this key beside the `domain` of a service, or in a listener's rule"),
    ),
    ("waf", OWN_TERRAFORM),
    ("tags", TAGS),
    ("type load_balancer_type", Key("kind")),
    ("deregistration_delay", Key("drain-timeout")),
    ("instances backends backend members", Key("targets")),
    ("ports", Help("write `listeners: {listen: 443/https, forward: 8080/http}`")),
    ("security_groups", Key("groups")),
    ("internal", Help("write `scheme: internal`")),
    ("availability_zones subnet_ids", Key("subnets")),
];

const LISTENER: Rows = &[
    ("acme lets_encrypt", ACME),
    ("domains domain_name host hosts hostname", Key("domain")),
    ("hosted_zone zone_name", Key("zone")),
    ("zone_id", Help("write the name of the zone: `zone: example.com`")),
    ("port lb_port lb_protocol protocol", Help("write port and protocol as one value: `listen: 443/https`")),
    (
        "target_port instance_port instance_protocol backend_port",
        Help("write port and protocol as one value: `forward: 8080/http`"),
    ),
    ("ssl_certificate_id certificate_arn", Key("certificate")),
    ("ssl_policy", Key("tls-policy")),
    ("preserve_client_ip", Key("preserve-client-address")),
];

const PROBE: Foreign =
    Help("write `health: {probe: {tcp: 80}}`, or `{http: {port: 80, path: /}}` as the probe");
const NOT_SUPPORTED: Foreign = Help(NO_EQUIVALENT);

/// The keys of other tools than Compose, whose keys are in [`SERVICE_KEYS`].
const SERVICE: Rows = &[
    ("cron crontab timer on_calendar", Key("schedule")),
    (
        "at every",
        Help(
            "a job takes a `schedule`, such as `daily` or `\"*/5 * * * *\"`. A health check takes an `interval` under `health`",
        ),
    ),
    ("env", Key("environment")),
    ("port app_port container_port", Key("listen")),
    ("cmd", Key("command")),
    (
        "proxy",
        Help(
            "write `domain: example.com`, `listen: 3000` and `health: /up`, with the values of `host`, `app_port` and `healthcheck`. \
             For `forward_headers`, name the CDN: `load-balancers: {sites: {behind: ENDPOINT}}`. \
             `response_timeout` is `idle-timeout` there, and uploads have no limit",
        ),
    ),
    ("args", Key("command")),
    ("replicas instances count", Key("scale")),
    ("restart_policy", Key("restart")),
    ("volume volume_mounts mounts directories", Key("volumes")),
    ("liveness_probe readiness_probe startup_probe", PROBE),
    ("mode", Help("remove the key: without `scale`, each node of `placement` runs one container")),
    (
        "node_selector node_name constraints affinity node nodes host hosts roles servers pool",
        Help("write the pool or the nodes: `placement: POOL`"),
    ),
    ("name", Help("remove the key: containers are named after their service, or after `container-name`")),
    ("ipv4_address ipv6_address", Key("address")),
    ("dockerfile context", Help("write `build: {context: ., dockerfile: Dockerfile}`")),
    ("memory memory_limit", Key("mem-limit")),
    ("resources", Help("write `mem-limit: 512m`, `mem-reservation: 256m` or `cpus: 0.5`")),
    (
        "security_context capabilities",
        Help("write `user`, `cap-add`, `cap-drop`, `read-only` or `security-opt`"),
    ),
    ("image_pull_secrets", Help("write the login under the top-level key `registries`")),
    ("config_files write_files", Help(CONFIGS)),
    ("log_driver log_opt log_opts", Help("write `logging: {driver: json-file, options: {max-size: 10m}}`")),
    TIME_ZONE,
    JOBS,
    MIGRATION,
    (
        "public private internal",
        Help(
            "a `domain` is public, unless `clients: ENDPOINT` limits it. For another port, write it under `publish`, and add an endpoint: `clients: {addresses: internet, traffic-to: SERVICE}`",
        ),
    ),
    ("image_pull_policy", NOT_SUPPORTED),
    ("description", Key("title")),
    ("ssl", Key("https")),
    (
        "tls cert ssl_certificate",
        Help(
            "a `domain` gets its certificate from Let's Encrypt, unless you write `https: false`. For your own, put the chain and the key \
             into a secret: `load-balancers: {sites: {listeners: {listen: 443/https, certificate-secret: NAME}}}`",
        ),
    ),
    (
        "failover ha high_availability replication standby",
        Help(
            "for PostgreSQL, replace the service with `databases: {db: {engine: postgres-17, placement: POOL, users: {NAME: {password: {secret: DB_PASSWORD}}}}}`, \
             which also takes `backup`, and give its clients `traffic-to: db`. \
             Other servers replicate through their own settings: see `rancher-gen products`",
        ),
    ),
    (
        "max_body_size client_max_body_size max_upload_size max_upload max_body upload_limit",
        Help("remove the key: the proxy passes uploads of any size"),
    ),
    (
        "idle_timeout drain_timeout response_timeout request_timeout proxy_timeout",
        Help("the proxy has this setting, for all sites: `load-balancers: {sites: {idle-timeout: 5m}}`"),
    ),
    ("behind trusted_proxies forward_headers cdn", CDN),
    ("deny block_paths blocked_paths exclude_paths hidden_paths", Key("deny-paths")),
    ("strip_path_prefix strip_prefix", Key("strip-path")),
    ("websocket websockets", Help("remove the key: the proxy passes websockets by default")),
    ("grpc h2c http2", Help("write `protocol: grpc`")),
    ("memory_swap", Key("memswap-limit")),
    ("rate_limit", Help("this is not supported: limit the requests in the application")),
    ("redirect redirects", Key("redirect-from")),
    ("headers", Key("response-headers")),
    ("hsts", Help("write `response-headers: {Strict-Transport-Security: max-age=31536000}`")),
    ("gzip compression", Key("compress")),
    ("sticky_sessions stickiness session_affinity", Key("sticky")),
    ("asset_path", Key("assets")),
    ("allow_from allowed_ips allowlist whitelist", Help("name entries of `endpoints`: `clients: office`")),
    (
        "traffic_from",
        Help(
            "name this service under `traffic-to` in each client. For the visitors of a site, write `clients: ENDPOINT`",
        ),
    ),
    ("auth password", Help("to protect a site, write `basic-auth: {USER: {secret: NAME}}`")),
    (
        "paths routes locations rules restrict admin",
        Help(
            "write the paths into `domain`, as in `[example.com/api, example.com/auth]`. `clients: ENDPOINT` makes a whole service private. \
             It cannot protect one path of a public application, so the application has to do that",
        ),
    ),
    ("path path_prefix", Help("write the path into the domain: `domain: example.com/api`")),
];

const BACKUP: Rows = &[
    (
        "encrypt encrypted encryption",
        Help("remove the key: all backups are encrypted with the secret BACKUP_PASSWORD"),
    ),
    (
        "to destination repository bucket s3 keep retention",
        Help(
            "write it at the top of the file, for all services: `backups: {to: s3://BUCKET, keep: 14d}`. Another provider's bucket is `s3:https://HOST/BUCKET`",
        ),
    ),
    (
        "at time every interval frequency cron",
        Help(
            "write `schedule: daily`, or a time such as `\"0 3 * * *\"`. Other data than a database's also needs `copy: stopped`",
        ),
    ),
    (
        "volume volumes path paths command type",
        Help(
            "remove the key: a known database gets a dump, and `copy: stopped` saves all volumes of another service",
        ),
    ),
];

const BRIDGE: Rows = &[
    ("external", Key("existing")),
    ("enable_ipv6", Key("ipv6")),
    ("subnet", Key("cidr")),
    ("ipam", Help("write the range as `cidr: 172.22.1.0/24`")),
    (
        "name driver driver_opts",
        Help(
            "write `mtu`; or give this entry the network's name, `existing: true`, `create: true` and `create-options`",
        ),
    ),
];

const TUNNEL: Rows = &[
    ("env", Key("environment")),
    ("args", Key("command")),
    ("depends_on", Key("after")),
    ("service target", Key("carries")),
];

const CONFIG_FILE: Rows = &[
    ("target dest destination", Key("path")),
    ("content contents data", Key("text")),
    ("src file", Key("source")),
    ("permissions", Key("mode")),
    ("uid gid user group", Help("write user and group id as one value: `owner: 999:999`")),
];

const SECRET_FILE: Rows = &[
    ("secret name", Key("source")),
    ("path", Key("target")),
    ("uid gid", Help("write user and group id as one value: `owner: 999:999`")),
];

const LOGGING: Rows = &[
    ("type log_driver", Key("driver")),
    ("opts config log_opts log_opt", Key("options")),
    ("max_size max_file", Help("write it as an option: `options: {max-size: 10m, max-file: 3}`")),
];

const HEALTH: Rows = &[
    ("test exec command", Help("write `probe: {command: …}` with the same list or string")),
    ("initial_delay_seconds", Help("write `start-period: 30s`")),
    ("start_interval", NOT_SUPPORTED),
    (
        "http_get tcp_socket tcp http port path",
        Help("write `probe: {tcp: 80}` or `probe: {http: {port: 80, path: /}}`"),
    ),
    ("retries failure_threshold", Key("unhealthy")),
    ("success_threshold", Key("healthy")),
    ("period_seconds", Help("write `interval: 10s`")),
    ("timeout_seconds", Help("write `timeout: 5s`")),
    ("disable", Help("write `health: none`")),
];

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::{Foreign, TYPES, of};

    #[test]
    fn foreign_keys_map_to_existing_keys() {
        let schema = crate::document::schema().to_value();
        for (name, rows) in TYPES {
            let definition = if schema["title"] == *name { &schema } else { &schema["$defs"][*name] };
            let keys = definition["properties"].as_object().unwrap();
            for (words, foreign) in *rows {
                if let Foreign::Key(own) = foreign {
                    assert!(keys.contains_key(*own), "{name} has no key {own}");
                }
                for word in words.split(' ') {
                    assert!(!keys.contains_key(word), "{name} has a key {word} itself");
                    assert_eq!(of(name, word), Some(*foreign), "{name} has {word} twice");
                }
            }
        }
        assert_eq!(of("Service", "dependsOn"), of("Service", "depends_on"));
    }
}
