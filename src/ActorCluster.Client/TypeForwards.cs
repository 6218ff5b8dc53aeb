using System.Runtime.CompilerServices;
using ActorCluster.Client;

// Assemblies that were compiled against release 0.10 or an earlier one look for these types here.
[assembly: TypeForwardedTo(typeof(AggregateAttribute))]
[assembly: TypeForwardedTo(typeof(EventTypeAttribute))]
[assembly: TypeForwardedTo(typeof(TopicAttribute))]
[assembly: TypeForwardedTo(typeof(UpcastAttribute))]
