using ActorCluster.Http;

namespace ActorCluster.Routing;

/// <summary>What the OpenAPI document says of a route.</summary>
/// <param name="Id">The name of its method in a generated client.</param>
/// <param name="Summary">What it does.</param>
/// <param name="Reply">The body of its answer. A string is plain text, and an array of bytes is sent as it is.</param>
/// <param name="Body">The body of its request, if it has one.</param>
internal sealed record RouteDescription(string Id, string Summary, Type Reply, Type? Body = null)
{
    public IReadOnlyList<QueryParameter> Query { get; init; } = [];

    /// <summary>The request headers that it reads, apart from those of consistency levels.</summary>
    public IReadOnlyList<QueryParameter> Headers { get; init; } = [];

    /// <summary>A request may leave out its <see cref="Body"/>.</summary>
    public bool IsBodyOptional { get; init; }

    /// <summary>What it takes instead of <see cref="Body"/> under other media types.</summary>
    public IReadOnlyList<(string MediaType, Type Body)> OtherBodies { get; init; } = [];

    /// <summary>The statuses with which it answers <see cref="Reply"/>.</summary>
    public IReadOnlyList<int> Statuses { get; init; } = [200];

    /// <summary>The media type of the reply, if its type does not say it.</summary>
    public string? MediaType { get; init; }

    /// <summary>The media type of a text that it answers on request, instead of JSON.</summary>
    public string? AlsoAs { get; init; }

    /// <summary>It takes the headers of consistency levels, and its answer has a proof.</summary>
    public bool IsRead { get; init; }

    /// <summary>Its response says why, if it has changed nothing.</summary>
    public bool CanBeUnchanged { get; init; }

    /// <summary>Its failures as <c>application/json</c>.</summary>
    public Type Failure { get; init; } = typeof(PlainError);

    /// <summary>Its failures are always problem details, and unknown query parameters are refused.</summary>
    public bool IsStrict { get; init; }
}

/// <param name="Name">Its name.</param>
/// <param name="Type">The type of its value. A list is given by repeating the parameter.</param>
internal sealed record QueryParameter(string Name, Type Type)
{
    public bool IsRequired { get; init; }

    public string? Description { get; init; }

    /// <summary>All values that it can have; empty if there is no such list.</summary>
    public IReadOnlyList<string> Choices { get; private init; } = [];

    public static QueryParameter Required(string name) => new(name, typeof(string)) { IsRequired = true };

    public static QueryParameter OneOf(string name, params IReadOnlyList<string> choices) =>
        new(name, typeof(string)) { Choices = choices };

    public static implicit operator QueryParameter(string name) => new(name, typeof(string));
}

/// <summary>Names the record by which the OpenAPI document describes a type that writes its own JSON.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class DescribedAsAttribute(Type shape) : Attribute
{
    public Type Shape => shape;
}
