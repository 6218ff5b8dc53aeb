global using ActorCluster.Formatting;
global using ActorCluster.IO;
