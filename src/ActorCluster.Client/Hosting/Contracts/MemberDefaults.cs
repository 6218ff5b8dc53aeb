using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>Tells what the members of one class get if the stored data lacks them.</summary>
internal sealed class MemberDefaults(JsonTypeInfo contract, ValueSerializer values)
{
    private const string Null = "null";

    /// <summary>Two instances without data. An initializer that gives each another value, such as a new ID, is no default.</summary>
    private object?[] Blanks => field ??= [ValueContracts.BlankOf(contract), ValueContracts.BlankOf(contract)];

    /// <summary>A zero without an initializer looks like one with it, so only a constructor's parameter can have zero as default.</summary>
    public Shape AddTo(Shape shape, JsonPropertyInfo member)
    {
        var absent = member.IsGetNullable ? Null : null;
        if (member.AssociatedParameter is { IsMemberInitializer: false } parameter)
        {
            return shape with { Default = parameter.HasDefaultValue ? TextOf(ValueOf(member), member) : absent };
        }

        if (ValueOf(member) is not { } value || value.Equals(TypeFields.DefaultOf(member.PropertyType)))
        {
            return shape with { Default = absent };
        }

        var text = TextOf(value, member);
        return text == TextOf(ValueIn(Blanks[1], member), member)
            ? shape with { Default = text, Initializer = $"{contract.Type} {contract.Type.Module.ModuleVersionId}" }
            : shape;
    }

    public object? ValueOf(JsonPropertyInfo member)
    {
        if (member.AssociatedParameter is { IsMemberInitializer: false } parameter)
        {
            var type = Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType;
            var given = parameter.HasDefaultValue ? parameter.DefaultValue : null;
            return given is not null && type.IsEnum ? Enum.ToObject(type, given) : given ?? TypeFields.DefaultOf(member.PropertyType);
        }

        return ValueIn(Blanks[0], member);
    }

    private static object? ValueIn(object? blank, JsonPropertyInfo member)
    {
        // A getter may throw on an instance without data.
        var isReadable = blank is not null && member.Get is not null && GetterResults.Of(member.Get, blank) is not Type;
        return isReadable ? member.Get!(blank!) : TypeFields.DefaultOf(member.PropertyType);
    }

    private string? TextOf(object? value, JsonPropertyInfo member)
    {
        try
        {
            return value is null or Enum ? value?.ToString() ?? Null : values.WriteUnverified(value, member.PropertyType).ToString();
        }
        catch (JsonException)
        {
            // The member's first value reports that it cannot be written.
            return null;
        }
    }
}
