using System.IO.Pipelines;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka;

/// <summary>Begins Kafka sessions and connections at one replica.</summary>
internal sealed record SpaceBroker(
    Func<ClientLink, Session> NewSession, Func<Session, IDuplexPipe, Connection> NewConnection, Task WhenStopped);
