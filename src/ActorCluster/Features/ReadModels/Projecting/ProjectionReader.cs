using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core.Events;
using ActorCluster.Events;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>Reads a topic's events for one projection class, as a handler of the same type would get them.</summary>
internal sealed class ProjectionReader
{
    private static readonly ConcurrentDictionary<Type, ProjectionReader> s_known = new();

    private readonly Type _projection;
    private readonly Type _data;
    private readonly ProjectionAttribute? _attribute;
    private readonly EventReader? _declared;
    private readonly Lazy<UndeclaredMethods>? _undeclared;

    private ProjectionReader(Type projection)
    {
        _projection = projection;
        _data = projection.WithBaseClasses().First(type => type.BaseType == typeof(Projection)).GenericTypeArguments[0];
        _attribute = projection.GetCustomAttribute<ProjectionAttribute>();
        var skips = _attribute?.SkipOtherTypes == true;
        if (DeclaredTopic.Of(_data) is not null)
        {
            _declared = new(projection, [_data]) { SkipsOtherTypes = skips };
        }
        else if (!TypeFields.IsOfFramework(_data))
        {
            _undeclared = new(() => new(projection, [HandlerMethod.For(_data)]) { SkipsOtherTypes = skips });
        }
    }

    public static ProjectionReader Of(Type projection) => s_known.GetOrAdd(projection, static type => new(type));

    /// <summary>The class's attribute, with the topic of its declared events if it names none; null if it has no attribute.</summary>
    /// <exception cref="InvalidOperationException">The class or its declared events have mistakes.</exception>
    public ProjectionAttribute? Declaration()
    {
        if (_attribute is not { Source: ProjectionSource.Topic })
        {
            return _attribute;
        }

        List<string> mistakes = [.. _declared?.Mistakes ?? []];
        if (_declared is not null && _attribute.EventType is not null)
        {
            mistakes.Add($"{_projection.Name} takes declared events, which their class selects: remove its EventType");
        }

        mistakes.ThrowIfAny();
        return _attribute.NamesTopic ? _attribute : _attribute.WithTopic(DeclaredTopic.NameOf(_data));
    }

    /// <param name="source">The event.</param>
    /// <param name="model">The read model.</param>
    /// <param name="readPlain">Reads the data into the projection's type, whatever the event's name.</param>
    /// <returns>Null if the event is passed over.</returns>
    /// <exception cref="JsonException">The event does not fit, and counts as skipped.</exception>
    /// <exception cref="InvalidOperationException">The name of the event is not declared, and the read model must stop.</exception>
    public object? Read(Event source, ProjectionClass model, Func<object> readPlain)
    {
        if (_declared is not null)
        {
            return ReadDeclared(_declared, ClientEventOf(source, model));
        }

        var only = model.Declaration.EventType;
        if (only is not null && only != source.Type && !IsUpcast(source.Type, to: only))
        {
            return null;
        }

        if (_undeclared?.Value is not { } methods)
        {
            return readPlain();
        }

        var stored = ClientEventOf(source with { Data = ParsedEvent.WithoutMark(source.Data), IsBinary = false }, model);
        var method = methods.Find(stored);
        if (method?.Reader is { } reader)
        {
            return reader.Type == _data && !reader.HasUpcasts ? readPlain() : reader.ReadForeign(stored);
        }

        // A class inside the projection is its view of any event.
        if (only is not null || (_data.DeclaringType == _projection && !methods.SkipsOtherTypes))
        {
            return readPlain();
        }

        if (method is null && !methods.SkipsOtherTypes)
        {
            throw new JsonException(
                $"it is a {source.Type}, not a {_data.Name}: set EventType or SkipOtherTypes, "
                + $"or nest {_data.Name} in {_projection.Name} and rebuild, to read all types");
        }

        return method is null ? null : readPlain();
    }

    private static Client.Event ClientEventOf(Event source, ProjectionClass model) =>
        new(ClientMessages.Of(source, delivery: 0)) { Values = model.Values };

    /// <summary>A skipped event would stay missing after the class for it is deployed, so the read model waits for that instead.</summary>
    private static object? ReadDeclared(EventReader reader, Client.Event stored)
    {
        try
        {
            return reader.Read(stored)?.Data;
        }
        catch (JsonException unknown) when (reader.Topic!.ClassOf(stored.Type) is null)
        {
            throw new InvalidOperationException(unknown.Message, unknown);
        }
    }

    private bool IsUpcast(string storedType, string to) =>
        _undeclared is not null && EventClass.Unchecked(_data) is var own && own.Name == to && own.StoredTypes.Contains(storedType);
}
