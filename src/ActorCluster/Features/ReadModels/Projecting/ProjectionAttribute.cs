namespace ActorCluster.ReadModels;

/// <summary>Says what a <see cref="Projection{T}"/> is called, and which events it takes.</summary>
/// <param name="name">The read model's name at this node, as its status and its log have it.</param>
/// <param name="topic">Where the events come from.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class ProjectionAttribute(string name, string topic) : Attribute
{
    /// <summary>A read model of the topic that declares its events.</summary>
    /// <param name="name">The read model's name.</param>
    public ProjectionAttribute(string name)
        : this(name, topic: "") => NamesTopic = false;

    /// <summary>A read model of any source.</summary>
    /// <param name="name">The read model's name.</param>
    /// <param name="source">What it follows.</param>
    /// <param name="from">The topic, the prefix of the keys, or the definition of the sagas ("*" for all).</param>
    public ProjectionAttribute(string name, ProjectionSource source, string from)
        : this(name, from) => Source = source;

    /// <summary>What it follows.</summary>
    public ProjectionSource Source { get; }

    /// <summary>The read model's name.</summary>
    public string Name => name;

    /// <summary>The topic, the prefix of the keys, or the definition of the sagas.</summary>
    public string Topic { get; private set; } = topic;

    /// <summary>Only events with this type are taken, whatever their class; null: those that the class picks.</summary>
    public string? EventType { get; set; }

    /// <summary>
    /// Set another number when the class writes something else than before: its tables are then built anew from the topic.
    /// </summary>
    public int Version { get; set; } = 1;

    /// <summary>
    /// Whether this version replaces older tables even if retention, compaction or deletion has removed a part of the source. By default
    /// the old tables then stay until a rebuild is forced. Set it if the class needs only what exists now.
    /// </summary>
    public bool RebuildsWithGaps { get; set; }

    /// <summary>Whether events of an unknown type are passed over. By default they stop a read model of declared events.</summary>
    public bool SkipOtherTypes { get; set; }

    internal bool NamesTopic { get; } = true;

    internal ProjectionAttribute WithTopic(string declared)
    {
        var copy = (ProjectionAttribute)MemberwiseClone();
        copy.Topic = declared;
        return copy;
    }
}

/// <summary>What a projection follows.</summary>
public enum ProjectionSource
{
    /// <summary>The events of a topic.</summary>
    Topic = Settings.SourceKind.Topic,

    /// <summary>The keys with a prefix. An event has the key, its value as data, its revision as offset, and no time.</summary>
    Keys = Settings.SourceKind.Keys,

    /// <summary>The sagas of a definition. An event has the saga's ID as key, its status as type, and its JSON as data.</summary>
    Sagas = Settings.SourceKind.Sagas,
}
