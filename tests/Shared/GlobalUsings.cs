global using ActorCluster.Contracts;
global using ActorCluster.Formatting;
global using ActorCluster.IO;
global using ActorCluster.Operations;
global using ActorCluster.Replicas;
global using ActorCluster.Runtime;
global using ActorCluster.View;
