using System.Text.Json.Serialization;
using ActorCluster.Client;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>One event in its first version, and after each kind of change.</summary>
internal static class Orders
{
    public enum Status { Placed, Paid, Canceled }

    public static class First
    {
        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR");
    }

    public static class AddedMember
    {
        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR", string? Note = null);
    }

    public static class RemovedMember
    {
        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status);
    }

    public static class KeptMemberName
    {
        [Topic("orders")]
        public sealed record OrderPlaced([property: JsonPropertyName("total")] int Sum, Status Status, string Currency = "EUR");
    }

    public static class KeptClassName
    {
        [Topic("orders")]
        [EventType("OrderPlaced")]
        public sealed record Ordered(int Total, Status Status, string Currency = "EUR");
    }

    public static class RemovedLast
    {
        public enum Status { Placed, Paid }

        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR");
    }

    public static class Widened
    {
        [Topic("orders")]
        public sealed record OrderPlaced(long Total, Status Status, string Currency = "EUR");
    }

    public static class Appended
    {
        public enum Status { Placed, Paid, Canceled, Shipped }

        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR");
    }

    public static class Upcasted
    {
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR");

        [Topic("orders")]
        public sealed record OrderPriced(string Price)
        {
            [Upcast]
            public static OrderPriced From(OrderPlaced old) => new($"{old.Total} {old.Currency}");
        }
    }

    public static class Inserted
    {
        public enum Status { Placed, Paid, Shipped, Canceled }

        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR");
    }

    public static class RenamedValue
    {
        public enum Status { Placed, Paid, Withdrawn }

        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR");
    }

    public static class Reused
    {
        public enum Status { Placed, Paid, Shipped }

        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Currency = "EUR");
    }

    public static class RenamedMember
    {
        [Topic("orders")]
        public sealed record OrderPlaced(int Total, Status Status, string Unit = "EUR");
    }
}
