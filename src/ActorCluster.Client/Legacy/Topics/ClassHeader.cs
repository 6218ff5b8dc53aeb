using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Client.Legacy.Topics;

/// <summary>
/// The header that names the class of an object's event. It tells two classes with one name apart, and tells an older instance of the
/// application that an unknown type is a newer class and no foreign event. Readers of declared events ignore it.
/// <code>
/// event-class: Shop.Orders.Created, Shop.Contracts
/// event-class: order.created, Shop.Contracts         with [EventType("order.created")]
/// </code>
/// </summary>
internal static class ClassHeader
{
    public const string Name = "event-class";

    private const string Separator = ", ";

    private static readonly ConditionalWeakTable<Type, IReadOnlyDictionary<string, string>> s_headers = [];

    public static IReadOnlyDictionary<string, string> HeadersOf(Type type) =>
        s_headers.GetValue(type, static type => new Dictionary<string, string> { [Name] = ValueOf(type) }.AsReadOnly());

    public static IReadOnlyDictionary<string, string> AddTo(IReadOnlyDictionary<string, string>? headers, Type type) =>
        headers is null ? HeadersOf(type) : new Dictionary<string, string>(headers) { [Name] = ValueOf(type) };

    public static string ValueOf(Type type) =>
        $"{type.GetCustomAttribute<EventTypeAttribute>()?.Type ?? type.FullName}{Separator}{type.Assembly.GetName().Name}";

    /// <returns>Null if the event has no such header, or if the header was copied from an event of another type.</returns>
    public static string? AssemblyOf(Event stored)
    {
        var value = stored.Headers.GetValueOrDefault(Name, "");
        var end = value.LastIndexOf(Separator, StringComparison.Ordinal);
        if (end < 0)
        {
            return null;
        }

        var name = value.AsSpan(0, end);
        var isOfType = name.EndsWith(stored.Type) && name[..^stored.Type.Length] is [] or [.., '.' or '+'];
        return isOfType ? value[(end + Separator.Length)..] : null;
    }
}
