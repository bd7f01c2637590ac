"""Real Kafka, NATS and RabbitMQ servers on loopback, behind one interface.

`port` wants USER and PASSWORD, and `tls_port` a client certificate. A destination is a topic, a stream or a queue with its exchange.
"""

import base64
import json
import os
import signal
import socket
import ssl
import subprocess
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import confluent_kafka
import pika
from confluent_kafka.admin import AdminClient, NewTopic
from nginx import make_certificate
from outcome import at_end, check, wait_until
from server import clean_environment, free_port, port_answers
from toolchains import install_jars

USER, PASSWORD = "gabion", "broker-secret"


class Broker:
    def __init__(self, directory):
        directory.mkdir()
        self.directory, self.port, self.tls_port, self.processes = directory, free_port(), free_port(), []
        self.address = f"127.0.0.1:{self.port}"
        self.ca, ca_key = make_certificate(directory)
        self.certificate, self.key = directory / "leaf.pem", directory / "leaf.key"  # of the server and of the client
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                        f"/CN={USER}", "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE", "-CA", self.ca,
                        "-CAkey", ca_key, "-keyout", self.key, "-out", self.certificate], check=True, capture_output=True)
        self.password_file = self.write("password", PASSWORD + "\n")
        at_end.append(self.kill)

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return self.directory / name

    def spawn(self, command, ports, **environment):
        log = self.directory / "broker.log"
        with open(log, "ab") as output:
            process = subprocess.Popen(command, env=clean_environment(self.directory) | environment, cwd=self.directory,
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
        self.processes.append(process)

        def listens():
            check(process.poll() is None, f"{command[0]} ended: {log.read_text()[-1500:]}")
            return all(map(port_answers, ports))

        wait_until(listens, 300, f"{command[0]} listens", step=0.2)
        for line in subprocess.check_output(["ss", "-Hltnp"], text=True).splitlines():
            check(f"pid={process.pid}," not in line or line.split()[3].startswith(("127.0.0.1:", "[::1]:")), f"not loopback: {line}")

    def signal(self, number):
        for process in self.processes:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, number)

    def kill(self):
        self.signal(signal.SIGKILL)
        while self.processes:
            self.processes.pop().wait()

    def path(self, name):
        return f"/{name}?"

    def url(self, name, password_file=None, hosts=None):
        return f"{self.kind}://{USER}@{hosts or self.address}{self.path(name)}password_file={password_file or self.password_file}"

    def tls_url(self, name, host="127.0.0.1"):
        return f"{self.tls_scheme}://{host}:{self.tls_port}{self.path(name)}cert_file={self.certificate}&key_file={self.key}"

    def minio_environment(self, name):
        """For MinIO's target `arn:minio:sqs::NAME:KIND`, with confirmations."""
        settings = {"ENABLE": "on", **self.minio_settings(name)}
        return {f"MINIO_NOTIFY_{self.kind.upper()}_{key}_{name}": value for key, value in settings.items()}


class Kafka(Broker):
    kind, tls_scheme, partitions = "kafka", "kafka+tls", range(3)

    def __init__(self, directory, programs):
        super().__init__(directory)
        self.java = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.net.preferIPv4Stack=true",
                     "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", install_jars(Path(__file__).parent / "kafka", programs)]
        controller, self.inner = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
        self.sasl_tls_port = free_port()
        scram = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
        plain = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'
        self.settings = self.write("server.properties", f"""
            process.roles=broker,controller
            node.id=1
            log.dirs={directory}/data
            controller.quorum.voters=1@{controller}
            controller.listener.names=CONTROLLER
            listeners=CONTROLLER://{controller},PLAINTEXT://{self.inner},SASL://{self.address},\\
              SSL://127.0.0.1:{self.tls_port},BOTH://127.0.0.1:{self.sasl_tls_port}
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT,SSL:SSL,BOTH:SASL_SSL
            listener.name.sasl.sasl.enabled.mechanisms=PLAIN
            listener.name.sasl.plain.sasl.jaas.config={plain}
            listener.name.both.sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
            listener.name.both.scram-sha-256.sasl.jaas.config={scram}
            listener.name.both.scram-sha-512.sasl.jaas.config={scram}
            ssl.keystore.type=PEM
            ssl.keystore.location={self.write("both.pem", self.key.read_text() + self.certificate.read_text())}
            ssl.truststore.type=PEM
            ssl.truststore.location={self.ca}
            ssl.client.auth=required
            auto.create.topics.enable=false
            offsets.topic.replication.factor=1
            offsets.topic.num.partitions=1
            log.cleaner.enable=false
        """)
        users = [f"--add-scram=SCRAM-SHA-{bits}=[name={USER},password={PASSWORD}]" for bits in (256, 512)]
        command = ["kafka.tools.StorageTool", "format", "-t", "Z2FiaW9uLXRlc3QtMDAwMQ", "-c", self.settings, *users]
        subprocess.run(self.java + command, check=True, stdout=subprocess.DEVNULL)

    def start(self):
        self.spawn([*self.java, "kafka.Kafka", self.settings], [self.port, self.tls_port], PATH=os.environ["PATH"])
        return self

    def create(self, name, **settings):
        client = AdminClient({"bootstrap.servers": self.inner})
        client.create_topics([NewTopic(name, len(self.partitions), 1, config=settings)], operation_timeout=60)[name].result()

    def delete(self, name):
        client = AdminClient({"bootstrap.servers": self.inner})
        client.delete_topics([name], operation_timeout=60)[name].result()

    def read(self, name):
        """All messages, each with what the broker knows of it besides."""
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.inner, "group.id": "test", "enable.auto.commit": False,
                                             "enable.partition.eof": True, "fetch.wait.max.ms": 10})
        consumer.assign([confluent_kafka.TopicPartition(name, number, 0) for number in self.partitions])
        out, ended = [], set()
        while len(ended) < len(self.partitions):
            message = consumer.poll(60)
            check(message is not None, "Kafka does not answer")
            if not message.error():
                out.append((json.loads(message.value()), (message.key().decode(), message.partition())))
            elif message.error().name() == "_PARTITION_EOF":
                ended.add(message.partition())
        consumer.close()
        return out

    @contextmanager
    def counter(self, name):
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.inner, "group.id": "test"})
        with closing(consumer):
            yield lambda: sum(consumer.get_watermark_offsets(confluent_kafka.TopicPartition(name, n), 60)[1] for n in self.partitions)

    def minio_settings(self, name):
        return {"BROKERS": self.address, "TOPIC": name, "SASL": "on", "SASL_USERNAME": USER, "SASL_PASSWORD": PASSWORD}


class Nats(Broker):
    """A server has one port, so a second one with TLS keeps the streams whose names begin with "tls"."""

    kind, tls_scheme = "nats", "nats+tls"
    authorization = f'authorization {{ user: {USER}, password: "{PASSWORD}" }}'

    def login(self, _greeting):
        return {"user": USER, "pass": PASSWORD}

    def start(self):
        tls = f'tls {{ cert_file: "{self.certificate}", key_file: "{self.key}", ca_file: "{self.ca}", verify: true }}'
        for port, access in ((self.port, self.authorization), (self.tls_port, tls)):
            text = f'listen: "127.0.0.1:{port}"\njetstream {{ store_dir: "{self.directory}/{port}" }}\n{access}\n'
            self.spawn(["nats-server", "-c", self.write(f"{port}.conf", text)], [port])
        return self

    @contextmanager
    def stream(self, name):
        """A function that calls JetStream's API on the stream."""
        connection = socket.create_connection(("127.0.0.1", self.tls_port if name.startswith("tls") else self.port), 60)
        greeting = json.loads(connection.makefile("rb").readline()[5:])
        if greeting.get("tls_required"):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(self.ca)
            context.load_cert_chain(self.certificate, self.key)
            connection = context.wrap_socket(connection, server_hostname="127.0.0.1")
        with connection, connection.makefile("rb") as replies:
            connection.sendall(f"CONNECT {json.dumps({'verbose': False, **self.login(greeting)})}\r\nSUB reply 1\r\n".encode())

            def call(operation, **fields):
                text = json.dumps(fields) if fields else ""
                connection.sendall(f"PUB $JS.API.STREAM.{operation}.{name} reply {len(text)}\r\n{text}\r\n".encode())
                while not (line := replies.readline()).startswith(b"MSG"):
                    check(line.startswith((b"PING", b"INFO")), f"NATS says {line}")
                    connection.sendall(b"PONG\r\n")
                reply = json.loads(replies.read(int(line.split()[-1]) + 2))
                check("error" not in reply, f"{operation}: {reply}")
                return reply

            yield call

    def create(self, name, **settings):
        with self.stream(name) as call:
            call("CREATE", name=name, subjects=[name], storage="file", **settings)

    def delete(self, name):
        with self.stream(name) as call:
            call("DELETE")

    def read(self, name):
        with self.stream(name) as call:
            stored = [call("MSG.GET", seq=number + 1)["message"] for number in range(call("INFO")["state"]["messages"])]
        return [(json.loads(base64.b64decode(message["data"])), message.get("hdrs")) for message in stored]

    @contextmanager
    def counter(self, name):
        with self.stream(name) as call:
            yield lambda: call("INFO")["state"]["messages"]

    def minio_settings(self, name):
        return {"ADDRESS": self.address, "SUBJECT": name, "USERNAME": USER, "PASSWORD": PASSWORD, "JETSTREAM": "on"}


class Rabbit(Broker):
    kind, tls_scheme = "amqp", "amqps"

    def __init__(self, directory):
        super().__init__(directory)
        self.taken, self.epmd_port = {}, free_port()
        settings = {"listeners.tcp.1": self.address, "listeners.ssl.1": f"127.0.0.1:{self.tls_port}",
                    "ssl_options.certfile": self.certificate, "ssl_options.keyfile": self.key,
                    "ssl_options.cacertfile": self.ca, "ssl_options.verify": "verify_peer",
                    "auth_mechanisms.1": "PLAIN", "auth_mechanisms.2": "EXTERNAL", "ssl_cert_login_from": "common_name",
                    "default_user": USER, "default_pass": PASSWORD}
        self.environment = {
            "RABBITMQ_CONFIG_FILE": self.write("rabbitmq.conf", "".join(f"{key} = {value}\n" for key, value in settings.items())),
            "RABBITMQ_CONF_ENV_FILE": self.write("environment", ""),
            "RABBITMQ_ENABLED_PLUGINS_FILE": self.write("plugins", "[rabbitmq_auth_mechanism_ssl]."),
            "RABBITMQ_MNESIA_BASE": directory / "data", "RABBITMQ_LOG_BASE": directory, "RABBITMQ_NODENAME": "test@localhost",
            "RABBITMQ_DIST_PORT": str(free_port()), "ERL_EPMD_PORT": str(self.epmd_port), "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_FLAGS": "-kernel inet_dist_use_interface {127,0,0,1} +sbwt none +sbwtdcpu none +sbwtdio none",
            "RUNNING_UNDER_SYSTEMD": "true",  # the script then becomes the server instead of its parent
        }

    def start(self):
        self.spawn(["epmd"], [self.epmd_port], **self.environment)
        self.spawn(["/usr/lib/rabbitmq/bin/rabbitmq-server"], [self.port, self.tls_port], **self.environment)
        return self

    def control(self, *arguments):
        subprocess.run(["/usr/lib/rabbitmq/bin/rabbitmqctl", "-q", *arguments], check=True, timeout=120,
                       env=clean_environment(self.directory) | self.environment)

    def path(self, name):
        return f"/?exchange={name}&routing_key=events&"

    @contextmanager
    def channel(self):
        with pika.BlockingConnection(pika.URLParameters(f"amqp://{USER}:{PASSWORD}@{self.address}")) as connection:
            yield connection.channel()

    def create(self, name, **settings):
        with self.channel() as channel:
            channel.exchange_declare(name, "direct", durable=True)
            channel.queue_declare(name, durable=True, arguments=settings)
            channel.queue_bind(name, name, "events")

    def delete(self, name):
        self.taken.pop(name, None)
        with self.channel() as channel:
            channel.queue_delete(name)

    def read(self, name):
        taken = self.taken.setdefault(name, [])
        with self.channel() as channel:
            while (message := channel.basic_get(name, auto_ack=True))[0]:
                _, properties, body = message
                taken.append((json.loads(body), (properties.headers, properties.content_type, properties.delivery_mode)))
        return taken

    @contextmanager
    def counter(self, name):
        with self.channel() as channel:
            yield lambda: channel.queue_declare(name, passive=True).method.message_count

    def minio_settings(self, name):
        return {"URL": f"amqp://{USER}:{PASSWORD}@{self.address}", "EXCHANGE": name, "EXCHANGE_TYPE": "direct", "DURABLE": "on",
                "ROUTING_KEY": "events", "DELIVERY_MODE": "2", "MANDATORY": "on", "PUBLISHING_CONFIRMS": "on"}


def start_broker(kind, directory, programs):
    """Kafka's jars are installed below `programs`, which later runs reuse."""
    return (Kafka(directory, programs / "kafka") if kind == "kafka" else {"nats": Nats, "amqp": Rabbit}[kind](directory)).start()


def subscribe(s3, bucket, arn):
    """Creates the bucket too."""
    s3.create_bucket(bucket)
    wanted = f"<Id>Config</Id><Queue>{arn}</Queue><Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event>"
    body = f"<NotificationConfiguration><QueueConfiguration>{wanted}</QueueConfiguration></NotificationConfiguration>"
    response = s3.request("PUT", f"/{bucket}", [("notification", "")], body=body.encode())
    check(response.ok, f"{arn} is refused: {response}")
