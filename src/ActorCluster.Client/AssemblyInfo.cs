using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("ActorCluster.Tests")]
