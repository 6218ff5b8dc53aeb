using ActorCluster.Client;

namespace ActorCluster.Billing;

public enum InvoiceStatus
{
    Open,
    Paid,
    Waived,
    WrittenOff,
}

[Topic("billing-invoices")]
public interface IInvoiceEvent;

public sealed record Issued(decimal Amount) : IInvoiceEvent;
public sealed record PaymentReceived(string PaymentId, decimal Amount) : IInvoiceEvent;
public sealed record Waived(string ApproverId) : IInvoiceEvent;
public sealed record WrittenOff : IInvoiceEvent;

/// <summary>One month's invoice. A payment or an approval names its invoice, so a second copy cannot reach another month.</summary>
public sealed record Invoice(decimal Amount, InvoiceStatus Status, decimal Received)
{
    public static string IdOf(string customer, int number) => $"{customer}/{number}";

    public static bool IsSettled(Invoice? invoice) => invoice?.Status != InvoiceStatus.Open;

    public static Invoice Create(Issued issued) => new(issued.Amount, InvoiceStatus.Open, Received: 0);

    /// <summary>Money that arrives after a waiver or a write-off is booked too.</summary>
    public Invoice Apply(PaymentReceived payment) => this with
    {
        Status = Status == InvoiceStatus.Open && Received + payment.Amount >= Amount ? InvoiceStatus.Paid : Status,
        Received = Received + payment.Amount,
    };

    public Invoice Apply(Waived waived) => this with { Status = InvoiceStatus.Waived };

    public Invoice Apply(WrittenOff writtenOff) => this with { Status = InvoiceStatus.WrittenOff };

    public static IInvoiceEvent[] Receive(Invoice? invoice, PaymentReceived payment)
    {
        if (invoice is null)
        {
            throw new KeyNotFoundException($"payment {payment.PaymentId} names an invoice that does not exist");
        }

        return [payment];
    }

    public static IInvoiceEvent[] Waive(Invoice? invoice, string approverId) => IsSettled(invoice) ? [] : [new Waived(approverId)];

    public static IInvoiceEvent[] WriteOff(Invoice? invoice) => IsSettled(invoice) ? [] : [new WrittenOff()];
}
