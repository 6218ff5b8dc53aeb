namespace ActorCluster.Client;

/// <summary>Names the type under which a class of events is stored, so that the class can be renamed.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class EventTypeAttribute(string type) : Attribute
{
    /// <summary>The events' type.</summary>
    public string Type => type;
}
