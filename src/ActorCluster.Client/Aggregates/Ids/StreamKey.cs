using ActorCluster.Client.Aggregates.Ids;

namespace ActorCluster.Client;

/// <summary>Gives each ID one spelling as the key of a stream.</summary>
public static class StreamKey
{
    private static readonly string s_emptyGuid = Guid.Empty.ToString();

    /// <summary>Returns the key of an ID. A <see cref="Guid"/> is written in lower case, with hyphens.</summary>
    /// <param name="id">
    /// A string, a <see cref="Guid"/>, an integer, a type around one such as <c>record OrderId(Guid Value)</c>, or a type whose
    /// <see cref="System.ComponentModel.TypeConverter"/> converts to a string and back.
    /// </param>
    /// <exception cref="ArgumentException">The ID has another type, or holds an empty string or <c>Guid</c>.</exception>
    public static string Of<TId>(TId id)
        where TId : notnull
    {
        var type = id?.GetType() ?? throw new ArgumentNullException(nameof(id));
        var key = IdType.Of(type).KeyOf(id);
        if (string.IsNullOrEmpty(key) || key == s_emptyGuid)
        {
            throw new ArgumentException(
                $"this {type.Name} gives no key: an ID must not hold an empty string or Guid, and must be a string, a Guid, an integer, "
                + "a record around one of them, or have a TypeConverter to a string and back",
                nameof(id));
        }

        return key;
    }
}
