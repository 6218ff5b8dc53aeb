namespace ActorCluster.Breakers;

/// <summary>Marks an exception by which a working dependency refuses one request. Breakers count the call as answered.</summary>
internal interface IRequestRefusal;
